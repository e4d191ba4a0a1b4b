// SPDX-License-Identifier: Apache-2.0
#include "lookups.hpp"

#include <mutex>
#include <system_error>
#include <thread>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <cairn/runtime/event.hpp>

#include "job.hpp"

namespace cairn::runtime::asio {

struct Lookups::Lookup {
  std::mutex mutex;
  Context* context;  // null once the network has gone: nobody is there to be told

  // Of the context's thread.
  std::vector<std::string> found;
  Latch ended;

  explicit Lookup(Context& of) : context(&of) {}
};

Lookups::Lookups(Context& context, LookUp look_up)
    : context_(context), look_up_(std::move(look_up)) {}

Lookups::~Lookups() {
  for (const auto& [host, lookup] : lookups_) {
    const std::lock_guard lock(lookup->mutex);
    lookup->context = nullptr;
  }
}

void Lookups::begin(const std::shared_ptr<Lookup>& lookup, const std::string& host) {
  auto ask = [lookup, host, ask_system = look_up_] {
    std::vector<std::string> found = ask_system(host);
    const std::lock_guard lock(lookup->mutex);
    if (lookup->context == nullptr) return;
    lookup->context->run_later([lookup, found = std::move(found)]() mutable {
      lookup->found = std::move(found);
      lookup->ended.set();
    });
  };
  try {
    start_job_thread(std::move(ask)).detach();
  } catch (const std::system_error&) {
    lookup->ended.set();  // no thread to be had: as if nobody knew the name
  }
}

Task<std::vector<std::string>> Lookups::addresses(std::string host) {
  std::shared_ptr<Lookup>& kept = lookups_[host];
  if (kept == nullptr || kept->ended.is_set()) {
    kept = std::make_shared<Lookup>(context_);
    begin(kept, host);
  }
  const std::shared_ptr<Lookup> lookup = kept;
  co_await lookup->ended.wait();
  co_return lookup->found;
}

std::vector<std::string> look_up(const std::string& host) {
  boost::asio::io_context context;
  boost::asio::ip::tcp::resolver resolver(context);
  boost::system::error_code error;
  std::vector<std::string> found;
  for (const auto& entry : resolver.resolve(host, "", error)) {
    found.push_back(entry.endpoint().address().to_string());
  }
  return found;
}

std::vector<std::string> look_up_full_name(const std::string& host) {
  boost::asio::io_context context;
  boost::asio::ip::tcp::resolver resolver(context);
  boost::system::error_code error;
  const auto found = resolver.resolve(host, "", resolver.canonical_name, error);
  if (error == boost::asio::error::host_not_found_try_again) return {host};
  if (found.empty()) return {};
  // A hosts file may name the machine behind "localhost", which is a name for itself alone.
  const std::string name = found.begin()->host_name();
  return {name.starts_with("localhost") ? host : name};
}

}  // namespace cairn::runtime::asio
