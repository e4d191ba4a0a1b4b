// SPDX-License-Identifier: Apache-2.0
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/format.h>

#include <cairn/runtime/until.hpp>
#include <cairn/transport/provider.hpp>
#include <cairn/transport/secure_network.hpp>
#include <cairn/transport/tls_files.hpp>

namespace cairn::transport {

using runtime::Task;

namespace {

using Asked = std::expected<ProviderAnswer, std::string>;

constexpr std::size_t longest_provider_answer = 1 << 20;
constexpr std::size_t provider_read_size = 16 * 1024;

std::string request_text(const security::Url& url,
                         const std::optional<security::TokenRequest>& request) {
  const std::string head = fmt::format(
      "{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: cairn\r\nAccept: application/json\r\n"
      "Connection: close\r\n",
      request ? "POST" : "GET", url.path, url.authority);
  if (!request) return head + "\r\n";
  return fmt::format(
      "{}Authorization: {}\r\nContent-Type: application/x-www-form-urlencoded\r\n"
      "Content-Length: {}\r\n\r\n{}",
      head, request->authorization.value, request->form.size(), request->form);
}

Task<Asked> read_answer(runtime::Stream& stream) {
  namespace http = boost::beast::http;
  constexpr std::uint32_t longest_head = 64 * 1024;
  http::response_parser<http::string_body> parser;
  parser.header_limit(longest_head);
  parser.body_limit(longest_provider_answer);
  parser.eager(true);
  Bytes arrived(provider_read_size);
  std::string unparsed;
  while (!parser.is_done()) {
    const Result<std::size_t> size = co_await stream.read_some(arrived);
    if (!size) co_return std::unexpected(size.error().why);
    if (*size == 0 && !parser.is_header_done()) co_return std::unexpected("it does not answer");
    boost::beast::error_code error;
    unparsed += as_text(BytesView(arrived).first(*size));
    if (*size == 0) {
      parser.put_eof(error);
    } else {
      unparsed.erase(0, parser.put(boost::asio::buffer(unparsed), error));
    }
    if (unparsed.size() > longest_provider_answer) error = http::error::buffer_overflow;
    if (error && error != http::error::need_more) {
      co_return std::unexpected("its answer cannot be read: " + error.message());
    }
  }
  co_return ProviderAnswer{parser.get().result_int(), std::move(parser.get().body())};
}

Task<Asked> ask_by_http(ProviderSeams seams, const security::ProviderEndpoint& endpoint,
                        const std::string& request) {
  ConnectionSecurity security;
  if (endpoint.url.scheme == security::Url::Scheme::https) {
    auto tls = co_await load_tls(seams.disk, security::TlsSide::client, endpoint.tls);
    if (!tls) co_return std::unexpected(tls.error());
    security.tls = *std::move(tls);
  }
  SecureNetwork network(seams.shard, seams.network, std::move(security));
  const runtime::Endpoint to{endpoint.url.host, endpoint.url.port};
  const auto stream = co_await network.connect(to);
  if (!stream) co_return std::unexpected(stream.error().why);
  const BytesView whole = as_bytes(request);
  const Result<> sent = co_await (*stream)->write({&whole, 1});
  if (!sent) co_return std::unexpected(sent.error().why);
  co_return co_await read_answer(**stream);
}

}  // namespace

Task<Asked> ask_provider(ProviderSeams seams, security::ProviderEndpoint endpoint,
                         std::optional<security::TokenRequest> request) {
  if (endpoint.url.scheme == security::Url::Scheme::file) {
    const auto bytes = co_await runtime::read_file(seams.disk, endpoint.url.path);
    if (!bytes) co_return std::unexpected(bytes.error().why);
    co_return ProviderAnswer{.body = std::string(as_text(*bytes))};
  }
  const std::string text = request_text(endpoint.url, request);
  const Instant deadline = seams.shard.clock().now() + endpoint.patience;
  auto asked = co_await runtime::until(seams.shard, deadline, ask_by_http(seams, endpoint, text));
  if (!asked) co_return std::unexpected("it does not answer in time");
  co_return *std::move(asked);
}

}  // namespace cairn::transport
