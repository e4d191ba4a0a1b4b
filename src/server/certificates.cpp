// SPDX-License-Identifier: Apache-2.0
#include "certificates.hpp"

#include <algorithm>

#include <fmt/chrono.h>

#include <cairn/base/log.hpp>
#include <cairn/base/utc.hpp>
#include <cairn/transport/tls_files.hpp>

namespace cairn::server {

using runtime::Task;
using security::Towards;

namespace {

constexpr std::chrono::days ends_soon(30);
/// The clock of the machine that issued a certificate may be a little ahead.
constexpr std::chrono::minutes clock_skew(1);

}  // namespace

Certificates::Certificates(const config::ServerConfig& config, runtime::Shard& shard,
                           runtime::Disk& disk)
    : config_(config), shard_(shard), disk_(disk) {
  for (const config::ListenerConfig& listener : config.listeners) {
    uses_.push_back({"listener " + listener.name, listener.name, listener.protocol});
  }
  if (connects(config, Towards::brokers)) {
    uses_.push_back({"connections to brokers", config.inter_broker_listener_name,
                     config.inter_broker_protocol, Towards::brokers});
  }
  if (connects(config, Towards::controllers)) {
    uses_.push_back({"connections to controllers", config.controller_listener_names.front(),
                     config.controller_protocol, Towards::controllers});
  }
  std::erase_if(uses_, [](const Use& use) { return !security::uses_tls(use.protocol); });
}

Task<Result<>> Certificates::load() {
  for (Use& use : uses_) {
    CO_TRY(auto settings, security::read_listener_tls(config_, use.listener, use.protocol));
    use.wanted = std::move(settings);
    use.files = co_await times_of(use.wanted);
    auto made = co_await make(use, use.wanted, Keep::nothing);
    if (!made) co_return invalid(fmt::format("{}: {}", use.name, made.error().message()));
    use.context = std::move(made->context);
    use.stores = std::move(made->stores);
  }
  co_return Result<>{};
}

Task<std::vector<WallTime>> Certificates::times_of(const security::TlsSettings& settings) {
  std::vector<WallTime> times;
  for (const std::string* path :
       {&settings.identity.location, &settings.identity.key_location, &settings.trusted.location}) {
    if (path->empty()) continue;
    const auto status = co_await disk_.stat(*path);
    times.push_back(status ? status->modified : WallTime{});
  }
  co_return times;
}

Task<Result<Certificates::Made>> Certificates::make(const Use& use, security::TlsSettings settings,
                                                    Keep keep) {
  Stores stores = use.stores;
  if (keep == Keep::nothing) {
    CO_TRY(stores.identity, co_await transport::read_store_file(disk_, settings.identity));
  } else {
    settings.identity = use.context->settings().identity;
  }
  if (keep == Keep::both_stores) {
    settings.trusted = use.context->settings().trusted;
  } else {
    CO_TRY(stores.trusted, co_await transport::read_store_file(disk_, settings.trusted));
  }
  const auto side = use.to ? security::TlsSide::client : security::TlsSide::server;
  auto made =
      security::TlsContext::make(side, std::move(settings), stores.identity, stores.trusted);
  if (!made) co_return invalid(made.error());
  if (std::string why = why_not_valid(use, **made); !why.empty()) co_return invalid(why);
  co_return Made{*std::move(made), std::move(stores)};
}

/// Only a replacement is validated: a node starts with an expired certificate, and logs that.
std::string Certificates::why_not_valid(const Use& use, const security::TlsContext& made) const {
  const auto& next = made.own_certificate();
  if (use.context == nullptr || !next) return {};
  const auto& current = use.context->own_certificate();
  const bool is_same = current && current->subject == next->subject &&
                       current->expires == next->expires && current->valid_from == next->valid_from;
  const WallTime now = shard_.clock().wall();
  if (is_same) return {};
  if (next->expires < now) {
    return fmt::format("the certificate {} expired on {:%F %R} UTC", next->subject,
                       in_utc(next->expires));
  }
  if (next->valid_from <= now + clock_skew) return {};
  return fmt::format("the certificate {} is not valid before {:%F %R} UTC", next->subject,
                     in_utc(next->valid_from));
}

void Certificates::configure(const config::ServerConfig& effective) {
  for (Use& use : uses_) {
    auto settings = security::read_listener_tls(effective, use.listener, use.protocol);
    use.unreadable = settings ? "" : settings.error().message();
    if (!settings) {
      logging::error("{}: the new TLS settings cannot be used: {}", use.name,
                     settings.error().message());
    } else if (*settings != use.wanted) {
      use.wanted = *std::move(settings);
      use.files.reset();
    }
  }
}

Task<bool> Certificates::renew() {
  bool any = false;
  for (Use& use : uses_) {
    if (co_await renew(use)) any = true;
  }
  co_return any;
}

/// Rejected settings are retried each time: a certificate may become valid, or a file readable.
Task<bool> Certificates::renew(Use& use) {
  std::vector<WallTime> files = co_await times_of(use.wanted);
  const bool has_changed = files != use.files;
  if (!has_changed && use.rejected.empty()) co_return false;
  use.files = std::move(files);
  auto made = co_await make(use, use.wanted, Keep::nothing);
  if (co_await runtime::cancelled()) co_return false;
  use.rejected = made ? "" : made.error().message();
  if (made) {
    const auto& own = made->context->own_certificate();
    logging::info("new certificates for {}: {}", use.name,
                  own ? fmt::format("{}, valid until {:%F}", own->subject, in_utc(own->expires))
                      : "truststore only");
  } else if (has_changed) {
    logging::error("keeping the current certificates because the new ones cannot be used: {}: {}",
                   use.name, use.rejected);
    made = co_await make(use, use.wanted, Keep::identity);
    if (!made) made = co_await make(use, use.wanted, Keep::both_stores);
  }
  if (!made) co_return false;
  use.context = std::move(made->context);
  use.stores = std::move(made->stores);
  co_return true;
}

Task<std::string> Certificates::why_unusable(const config::ServerConfig& proposed) {
  for (const Use& use : uses_) {
    auto settings = security::read_listener_tls(proposed, use.listener, use.protocol);
    if (!settings) co_return settings.error().message();
    if (*settings == use.wanted && use.rejected.empty()) continue;
    // A key store that was rejected earlier must not block the change of another setting.
    const bool keeps = settings->identity == use.wanted.identity && *settings != use.wanted;
    const auto made = co_await make(use, *settings, keeps ? Keep::identity : Keep::nothing);
    if (!made) co_return fmt::format("{}: {}", use.name, made.error().message());
  }
  co_return "";
}

Certificates::Context Certificates::of_listener(const std::string& listener) const {
  const auto found = std::ranges::find_if(
      uses_, [&](const Use& use) { return !use.to && use.listener == listener; });
  return found == uses_.end() ? nullptr : found->context;
}

Result<Certificates::Context> Certificates::as_client_of(const std::string& listener) {
  const auto use = std::ranges::find_if(
      uses_, [&](const Use& one) { return !one.to && one.listener == listener; });
  if (use == uses_.end()) return nullptr;
  if (use->context == client_made_from_) return client_;
  auto made = security::TlsContext::make(security::TlsSide::client, use->context->settings(),
                                         use->stores.identity, use->stores.trusted);
  if (!made) return invalid(made.error());
  client_made_from_ = use->context;
  return client_ = *std::move(made);
}

Certificates::Context Certificates::towards(Towards to) const {
  const auto found = std::ranges::find(uses_, std::optional(to), &Use::to);
  return found == uses_.end() ? nullptr : found->context;
}

std::vector<std::string> Certificates::problems() const {
  std::vector<std::string> lines;
  for (const Use& use : uses_) {
    if (!use.unreadable.empty()) lines.push_back(use.unreadable);
    if (!use.rejected.empty()) {
      lines.push_back(
          fmt::format("{} keeps its previous certificates: {}", use.name, use.rejected));
    }
    const auto& own = use.context->own_certificate();
    if (use.to || !own || own->expires >= shard_.clock().wall()) continue;
    lines.push_back(fmt::format("{} uses the certificate {}, which expired on {:%F %R} UTC",
                                use.name, own->subject, in_utc(own->expires)));
  }
  return lines;
}

std::string Certificates::unapplied_protection() const {
  for (const Use& use : uses_) {
    security::TlsSettings in_force = use.context->settings();
    in_force.identity = use.wanted.identity;
    if (in_force != use.wanted) return fmt::format("{}: {}", use.name, use.rejected);
  }
  return {};
}

void Certificates::report_ends() {
  const WallTime now = shard_.clock().wall();
  for (const Use& use : uses_) {
    const auto& own = use.context->own_certificate();
    if (use.to || !own) continue;
    shard_.metrics()
        .gauge("cairn_certificate_end_timestamp_seconds",
               "Expiry time of the listener's certificate, in seconds since the Unix epoch.",
               {{"listener", use.listener}})
        .set(to_seconds(own->expires.time_since_epoch()));
    if (own->expires - now > ends_soon) continue;
    logging::warn("{}: certificate {} {} {:%F %R} UTC; clients reject expired certificates",
                  use.name, own->subject, own->expires < now ? "expired on" : "expires on",
                  in_utc(own->expires));
  }
}

}  // namespace cairn::server
