// SPDX-License-Identifier: Apache-2.0
// OAUTHBEARER: "n,[a=authzid],^Aauth=Bearer TOKEN^A[key=value^A]...^A" in one message. A rejection
// takes two round trips: the server sends the reason as JSON, the client responds with ^A, and the
// server fails the exchange.
#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <cairn/security/oauth.hpp>

namespace cairn::security {
namespace {

constexpr char between_pairs = '\x01';
constexpr std::string_view invalid_token = R"({"status":"invalid_token"})";

struct BearerMessage {
  std::string authorized;  // empty: the token's subject
  std::string_view token;
};

/// Extracts the token from "Bearer TOKEN"; empty for another scheme.
std::string_view bearer_token(std::string_view value) {
  constexpr std::string_view scheme = "bearer";
  const auto same_letter = [](char a, char b) { return (a | 0x20) == b; };
  const std::size_t blank = std::min(value.find(' '), value.size());
  if (!std::ranges::equal(value.substr(0, blank), scheme, same_letter)) return {};
  return value.substr(std::min(value.find_first_not_of(' ', blank), value.size()));
}

/// Decodes =2C and =3D, the escapes for comma and equals sign (RFC 5801 §4).
std::string authorization_id(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool escaped = text.starts_with("=2C") || text.starts_with("=3D");
    name += !escaped ? text.front() : text[1] == '2' ? ',' : '=';
    text.remove_prefix(escaped ? 3 : 1);
  }
  return name;
}

std::optional<BearerMessage> parse_bearer_message(std::string_view text) {
  const std::size_t head_end = text.find(",\x01");
  if (!text.starts_with("n,") || head_end == text.npos || head_end < 2) return std::nullopt;
  const std::string_view head = text.substr(2, head_end - 2), pairs = text.substr(head_end + 2);
  if ((!head.empty() && !head.starts_with("a=")) || !pairs.ends_with("\x01\x01")) {
    return std::nullopt;
  }
  BearerMessage message{head.empty() ? "" : authorization_id(head.substr(2)), {}};
  int tokens = 0;
  for (const auto part : std::views::split(pairs.substr(0, pairs.size() - 2), between_pairs)) {
    const std::string_view pair(part.begin(), part.end());
    if (!pair.contains('=')) return std::nullopt;
    if (!pair.starts_with("auth=")) continue;  // extensions are ignored, as by default in Kafka
    message.token = bearer_token(pair.substr(std::string_view("auth=").size()));
    ++tokens;
  }
  if (tokens != 1 || message.token.empty()) return std::nullopt;
  return message;
}

class BearerServer : public SaslServer {
 public:
  explicit BearerServer(VerifyToken verify) : verify_(std::move(verify)) {}

  SaslStep take(BytesView bytes) override {
    // Kafka treats anything but ^A as another attempt, without limit.
    if (refused_) return {.refusal = std::string(invalid_token)};
    const auto message = parse_bearer_message(as_text(bytes));
    if (!message) return {.refusal = "Invalid OAUTHBEARER client first message"};
    auto bearer = verify_(message->token);
    if (!bearer) {
      refused_ = true;
      return {.answer = to_bytes(invalid_token),
              .cause = fmt::format("the token was rejected: {}", bearer.error().message())};
    }
    if (!message->authorized.empty() && message->authorized != bearer->subject) {
      return {.refusal =
                  "Authentication failed: Client requested an authorization id that is "
                  "different from the token's principal name"};
    }
    return {.user = std::move(bearer->subject), .ends = bearer->ends};
  }

 private:
  VerifyToken verify_;
  bool refused_ = false;
};

class BearerClient : public SaslClient {
 public:
  BearerClient(Secret token, std::map<std::string, std::string> extensions)
      : token_(std::move(token)), extensions_(std::move(extensions)) {}

  Bytes first() override {
    std::string message = fmt::format("n,,{0}auth=Bearer {1}{0}", between_pairs, token_.value);
    for (const auto& [name, value] : extensions_) {
      message += fmt::format("{}={}{}", name, value, between_pairs);
    }
    return to_bytes(message + between_pairs);
  }
  Result<std::optional<Bytes>> next(BytesView challenge) override {
    if (challenge.empty()) return std::nullopt;
    return invalid(fmt::format("the node rejected the token (see its log for the reason): {:.200}",
                               as_text(challenge)));
  }

 private:
  Secret token_;
  std::map<std::string, std::string> extensions_;
};

}  // namespace

std::unique_ptr<SaslServer> serve_oauthbearer(VerifyToken verify) {
  return std::make_unique<BearerServer>(std::move(verify));
}

std::unique_ptr<SaslClient> log_in_by_token(Secret token,
                                            std::map<std::string, std::string> extensions) {
  return std::make_unique<BearerClient>(std::move(token), std::move(extensions));
}

}  // namespace cairn::security
