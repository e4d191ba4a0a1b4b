// SPDX-License-Identifier: Apache-2.0
// error_response(request, code, message) rejects a whole request. The error is repeated for each
// thing that the request names, as Kafka's clients expect. An empty message keeps the field's
// default. The generator writes the overloads of APIs whose schema has `from`. Pure.
#pragma once

#include <string_view>

#include <cairn/protocol/messages/alter_user_scram_credentials.hpp>
#include <cairn/protocol/messages/delete_topics.hpp>

namespace cairn::protocol {

// The results of these two combine two lists of the request.
DeleteTopicsResponse error_response(const DeleteTopicsRequest& request, ErrorCode code,
                                    std::string_view message);
AlterUserScramCredentialsResponse error_response(const AlterUserScramCredentialsRequest& request,
                                                 ErrorCode code, std::string_view message);

/// For responses with only a top-level error.
template <class Request>
typename Request::Response error_response(const Request& /*request*/, ErrorCode code,
                                          std::string_view message) {
  typename Request::Response response;
  response.error_code = code;
  if constexpr (requires { response.error_message; }) {
    if (!message.empty()) response.error_message = message;
  }
  return response;
}

template <class Request>
typename Request::Response error_response(const Request& request, const Error& error) {
  return error_response(request, error.code, error.message());
}

}  // namespace cairn::protocol
