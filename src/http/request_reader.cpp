// SPDX-License-Identifier: Apache-2.0
#include "request_reader.hpp"

#include <algorithm>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <cairn/base/text.hpp>

namespace cairn::http {

namespace {

namespace beast = boost::beast;
using Parser = beast::http::request_parser<beast::http::string_body>;

RequestReader::Parsed refuse(const beast::error_code& error) {
  const bool too_large = error == beast::http::error::header_limit;
  const bool has_body =
      error == beast::http::error::body_limit || error == beast::http::error::unexpected_body;
  return {.outcome = RequestReader::Outcome::refused,
          .request = {},
          .refusal = too_large  ? 431
                     : has_body ? 413
                                : 400};
}

/// Of a target in origin form, "/metrics?x=1", or in absolute form, as to a proxy.
std::string path_of(std::string_view target) {
  if (const auto scheme = target.find("://"); !target.starts_with('/') && scheme != target.npos) {
    target.remove_prefix(scheme + 3);
    target.remove_prefix(std::min(target.find('/'), target.size()));
  }
  return std::string(target.substr(0, target.find('?')));
}

std::string_view target_of(const Parser& parser) {
  return {parser.get().target().data(), parser.get().target().size()};
}

/// Such a client sends its body only after an interim response (RFC 9110, 10.1.1).
bool expects_continue(const Parser& parser) {
  constexpr unsigned http_1_1 = 11;
  return parser.get().version() >= http_1_1 &&
         beast::iequals(parser.get()[beast::http::field::expect], "100-continue");
}

RequestReader::Parsed parsed_of(Parser& parser) {
  auto& message = parser.get();
  const std::string_view target = target_of(parser);
  Request request{.path = path_of(target), .body = std::move(message.body())};
  if (const auto mark = target.find('?'); mark != target.npos)
    request.query = target.substr(mark + 1);
  if (message.method() != beast::http::verb::head)
    request.method = std::string(message.method_string());
  for (const auto& field : message) {
    request.headers.emplace_back(text::lower(std::string(field.name_string())),
                                 std::string(field.value()));
  }
  return {.outcome = RequestReader::Outcome::request,
          .request = std::move(request),
          .is_head = message.method() == beast::http::verb::head,
          .keep_alive = message.keep_alive()};
}

}  // namespace

runtime::Task<RequestReader::Parsed> RequestReader::next(runtime::Stream& stream,
                                                         const Routes& routes) {
  Parser parser;
  parser.header_limit(static_cast<std::uint32_t>(header_limit_));
  parser.body_limit(body_limit_);
  parser.eager(true);
  bool begun = false, has_continued = false;
  for (;;) {
    beast::error_code error;
    while (!begun && pending_.starts_with("\r\n")) pending_.erase(0, 2);  // RFC 9112, 2.2
    begun = begun || (!pending_.empty() && pending_ != "\r");
    if (begun && !pending_.empty()) {
      const auto used = parser.put(boost::asio::buffer(pending_), error);
      pending_.erase(0, used);
    }
    if (error && error != beast::http::error::need_more) co_return refuse(error);
    const bool has_body =
        parser.is_header_done() && (!parser.is_done() || !parser.get().body().empty());
    if (has_body && routes.find_mounted(path_of(target_of(parser))) == nullptr)
      co_return refuse(beast::http::error::unexpected_body);
    if (parser.is_done()) co_return parsed_of(parser);
    if (pending_.size() > header_limit_) co_return refuse(beast::http::error::header_limit);
    if (has_body && !std::exchange(has_continued, true) && expects_continue(parser)) {
      const BytesView interim = as_bytes(std::string_view("HTTP/1.1 100 Continue\r\n\r\n"));
      if (!co_await stream.write(std::span(&interim, 1))) co_return Parsed{};
    }
    std::array<std::byte, 4096> buffer;
    auto read = co_await stream.read_some(buffer);
    if (!read || *read == 0) co_return Parsed{};
    pending_ += as_text(BytesView(buffer).first(*read));
  }
}

}  // namespace cairn::http
