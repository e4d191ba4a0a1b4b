// SPDX-License-Identifier: Apache-2.0
// PLAIN: "authzid NUL user NUL password" in one message.
#include <algorithm>

#include <cairn/security/digests.hpp>

#include "exchanges.hpp"

namespace cairn::security {
namespace {

SaslStep refuse_plain(std::string why) { return {.refusal = std::move(why)}; }

class PlainServer : public SaslServer {
 public:
  PlainServer(const Passwords& users, CheckPassword check)
      : users_(users), check_(std::move(check)) {}

  std::string attempted_user() const override { return user_; }

  SaslStep take(BytesView token) override {
    const std::string_view text = as_text(token);
    if (std::ranges::count(text, '\0') != 2) {
      return refuse_plain("Invalid SASL/PLAIN response: expected 3 tokens");
    }
    const auto first = text.find('\0');
    const auto second = text.find('\0', first + 1);
    const std::string_view authorized = text.substr(0, first);
    const std::string_view user = text.substr(first + 1, second - first - 1);
    const std::string_view password = text.substr(second + 1);
    user_ = user;
    if (user.empty()) return refuse_plain("Authentication failed: username not specified");
    if (password.empty()) return refuse_plain("Authentication failed: password not specified");
    const auto found = users_.find(user);
    const std::string_view expected =
        found == users_.end() ? std::string_view{} : found->second.value;
    // Compare hashes, which have a fixed length, so that timing reveals nothing about the password.
    const bool fits = equal_in_constant_time(hash(Digest::sha_256, as_bytes(expected)),
                                             hash(Digest::sha_256, as_bytes(password)));
    if (found == users_.end() || !check_(user_, Secret{std::string(password)}).value_or(fits)) {
      return refuse_plain("Authentication failed: Invalid username or password");
    }
    if (!authorized.empty() && authorized != user) {
      return refuse_plain(
          "Authentication failed: Client requested an authorization id that is different from "
          "username");
    }
    return {.user = std::string(user)};
  }

 private:
  const Passwords& users_;
  CheckPassword check_;
  std::string user_;
};

class PlainClient : public SaslClient {
 public:
  explicit PlainClient(Credentials credentials) : credentials_(std::move(credentials)) {}

  Bytes first() override {
    std::string message(1, '\0');
    message += credentials_.user;
    message += '\0';
    message += credentials_.password.value;
    return to_bytes(message);
  }
  Result<std::optional<Bytes>> next(BytesView) override { return std::nullopt; }

 private:
  Credentials credentials_;
};

}  // namespace

std::unique_ptr<SaslServer> serve_plain(const Passwords& users) {
  return serve_plain(users, [](const std::string&, const Secret&) { return std::nullopt; });
}

std::unique_ptr<SaslServer> serve_plain(const Passwords& users, CheckPassword check) {
  return std::make_unique<PlainServer>(users, std::move(check));
}

std::unique_ptr<SaslClient> log_in_by_plain(Credentials credentials) {
  return std::make_unique<PlainClient>(std::move(credentials));
}

}  // namespace cairn::security
