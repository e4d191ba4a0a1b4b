// SPDX-License-Identifier: Apache-2.0
// A client's SASL login against a scripted server.
#include "src/transport/log_in.hpp"

#include <cairn/protocol/messages/sasl_handshake.hpp>

#include "unit/runtime/backends.hpp"

namespace cairn::transport {
namespace log_in_test {

using runtime::Task;

Task<Result<Frame>> refuse_handshake(std::string offered, std::int16_t version) {
  protocol::SaslHandshakeResponse response;
  response.error_code = ErrorCode::unsupported_sasl_mechanism;
  response.mechanisms.push_back(std::move(offered));
  protocol::Writer writer(protocol::Writer::never_splice);
  write(writer, response, version);
  const auto body = std::make_shared<const Bytes>(std::move(writer).finish_contiguous());
  co_return Frame{*body, body};
}

Task<> fail_many_logins(runtime::testing::Seams&) {
  const auto client = security::log_in_as({.user = "user", .password = {"password"}}, "nonce");
  std::vector<Error> errors;
  for (int i = 0; i < 600; ++i) {
    const LoginCall call = [i](protocol::ApiKey, std::int16_t version, Bytes) {
      return refuse_handshake("M" + std::to_string(i), version);
    };
    const auto login = co_await log_in(call, security::Mechanism::plain, *client);
    if (!login) errors.push_back(login.error());
  }
  EXPECT_EQ(errors.size(), 600u);
  for (std::size_t i = 0; i < errors.size(); ++i) {
    EXPECT_EQ(errors[i].code, ErrorCode::unsupported_sasl_mechanism);
    EXPECT_STREQ(errors[i].why, "SASL authentication failed");
    EXPECT_EQ(errors[i].message(),
              "the listener does not enable PLAIN; it offers M" + std::to_string(i));
  }
}

TEST(LogIn, each_of_many_different_failures_keeps_its_message) {
  runtime::testing::SimulatedBackend::run(fail_many_logins);
}

}  // namespace log_in_test
}  // namespace cairn::transport
