// SPDX-License-Identifier: Apache-2.0
#include "credential_chain.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/security/url.hpp>
#include <cairn/tiering/s3_responses.hpp>

#include "stores.hpp"

namespace cairn::remote {
namespace {

constexpr std::chrono::seconds shortest_lifetime(1);
constexpr std::chrono::seconds credentials_timeout(5);

Result<FoundCredentials> from_source(Result<security::AwsCredentials> found, std::string source) {
  if (!found) {
    return store_failure(
        fmt::format("cannot get credentials from {}: {}", source, found.error().message()));
  }
  if (!tiering::is_header_value(found->access_key_id + found->session_token.value))
    return store_failure(
        fmt::format("the credentials from {} contain a control character", source));
  return FoundCredentials{*std::move(found), std::move(source)};
}

/// Without TLS, the token and the credentials must not leave the machine.
bool is_safe_container_url(const security::Url& url) {
  return url.scheme == security::Url::Scheme::https || config::is_loopback(url.host) ||
         url.host == "169.254.170.2" || url.host == "169.254.170.23" || url.host == "fd00:ec2::23";
}

}  // namespace

CredentialChain::CredentialChain(config::S3Location location, RemoteSeams seams)
    : location_(std::move(location)), seams_(std::move(seams)), region_(location_.region) {
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (region_.empty()) region_ = variable(name);
  }
  if (region_.empty()) region_ = "us-east-1";
  if (location_.ca_file.empty()) location_.ca_file = variable("AWS_CA_BUNDLE");
}

std::string CredentialChain::variable(const std::string& name) const {
  const auto found = seams_.environment.find(name);
  return found == seams_.environment.end() ? "" : std::string(text::trim(found->second));
}

void CredentialChain::distrust() { lifetime_ = shortest_lifetime; }

runtime::Task<Result<FoundCredentials>> CredentialChain::current() {
  using namespace std::chrono_literals;
  runtime::Clock& clock = seams_.shard.clock();
  const auto turn = co_await turn_.begin();
  if (found_at_ && clock.now() < *found_at_ + lifetime_) co_return found_;
  Result<FoundCredentials> fresh = co_await find();
  if (co_await runtime::cancelled()) co_return was_cancelled();
  found_at_ = clock.now();
  const bool is_valid = found_ && found_->credentials.expiry > clock.wall();
  lifetime_ = is_valid ? 10s : shortest_lifetime;
  if (!fresh && is_valid) co_return found_;
  found_ = std::move(fresh);
  if (!found_) co_return found_;
  // Credentials without an expiry are read again too, because their file may be replaced.
  const std::optional<WallTime> expiry = found_->credentials.expiry;
  const std::chrono::milliseconds left = expiry ? *expiry - clock.wall() : 20min;
  const auto ahead = clamp_value<std::chrono::milliseconds>(left / 4, shortest_lifetime, 1min);
  lifetime_ = clamp_value<std::chrono::milliseconds>(left - 15min, ahead, 12h);
  co_return found_;
}

runtime::Task<Result<FoundCredentials>> CredentialChain::find() {
  using security::AwsCredentials;
  if (!location_.access_key_id.empty()) {
    co_return from_source(AwsCredentials{location_.access_key_id, {location_.secret_access_key}},
                          "the node's configuration");
  }
  if (std::string id = variable("AWS_ACCESS_KEY_ID"); !id.empty()) {
    co_return from_source(
        AwsCredentials{
            std::move(id), {variable("AWS_SECRET_ACCESS_KEY")}, {variable("AWS_SESSION_TOKEN")}},
        "the environment");
  }
  if (!variable("AWS_WEB_IDENTITY_TOKEN_FILE").empty())
    co_return from_source(co_await assume_role(), "the web identity");
  const auto profile = co_await read_profile();
  if (!profile) co_return from_source(std::unexpected(profile.error()), "the AWS profile");
  if (*profile) co_return from_source(required(*profile), "the AWS profile");
  if (!variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").empty() ||
      !variable("AWS_CONTAINER_CREDENTIALS_FULL_URI").empty())
    co_return from_source(co_await ask_container(), "the container endpoint");
  const bool is_disabled = text::parse_boolean(variable("AWS_EC2_METADATA_DISABLED")) == true;
  if (location_.uses_instance_metadata && !is_disabled)
    co_return from_source(co_await ask_instance(), "the instance metadata");
  co_return store_failure(fmt::format(
      "there are no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or on EC2 {}",
      seams_.setting_names.instance_metadata));
}

runtime::Task<CredentialChain::Found> CredentialChain::assume_role() {
  const std::string role = variable("AWS_ROLE_ARN"), session = variable("AWS_ROLE_SESSION_NAME");
  if (role.empty()) co_return invalid("AWS_ROLE_ARN is not set");
  CO_TRY(const std::string token, co_await read_token(variable("AWS_WEB_IDENTITY_TOKEN_FILE")));
  std::string url = variable("AWS_ENDPOINT_URL_STS");
  if (url.empty()) url = variable("AWS_ENDPOINT_URL");
  if (url.empty()) url = tiering::aws_endpoint("sts", region_) + "/";
  const std::string form = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&"
      "WebIdentityToken={}",
      security::url_encoded(role), security::url_encoded(session.empty() ? "cairn" : session),
      security::url_encoded(token));
  runtime::HttpCall request{.method = "POST",
                            .url = std::move(url),
                            .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                            .body = as_bytes(form)};
  CO_TRY(const Bytes xml, co_await call(std::move(request)));
  co_return tiering::parse_sts_credentials(xml);
}

runtime::Task<Result<std::optional<security::AwsCredentials>>> CredentialChain::read_profile() {
  const std::string named = variable("AWS_PROFILE"), home = variable("HOME");
  const std::array files{std::pair("AWS_SHARED_CREDENTIALS_FILE", "credentials"),
                         std::pair("AWS_CONFIG_FILE", "config")};
  for (const auto& [name, usual] : files) {
    std::string path = variable(name);
    const bool is_usual = path.empty();
    if (is_usual && home.empty()) continue;
    if (is_usual) path = fmt::format("{}/.aws/{}", home, usual);
    const Result<Bytes> file = co_await runtime::read_file(seams_.disk, path);
    if (!file && (is_usual || runtime::is_not_found(file.error()))) continue;
    if (!file) co_return invalid(fmt::format("{}: {}", path, file.error().message()));
    const auto found = tiering::parse_profile(*file, named.empty() ? "default" : named);
    if (!found || *found) co_return found;
  }
  if (named.empty()) co_return std::nullopt;
  co_return invalid(fmt::format("no file has access keys for the profile {}", named));
}

runtime::Task<CredentialChain::Found> CredentialChain::ask_container() {
  const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  runtime::HttpCall request{.method = "GET",
                            .url = relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                                    : "http://169.254.170.2" + relative,
                            .bypasses_proxy = true};
  const auto url = security::Url::parse(request.url);
  if (!url || !is_safe_container_url(*url))
    co_return invalid("its URL must use https, a loopback address, or that of ECS or EKS");
  std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    CO_TRY(token, co_await read_token(std::move(file)));
  }
  if (!token.empty()) request.headers["authorization"] = std::move(token);
  CO_TRY(const Bytes json, co_await call(std::move(request)));
  co_return tiering::parse_json_credentials(json);
}

runtime::Task<CredentialChain::Found> CredentialChain::ask_instance() {
  std::string endpoint = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
  if (endpoint.empty()) endpoint = "http://169.254.169.254";
  if (endpoint.ends_with('/')) endpoint.pop_back();
  runtime::HttpCall request{.method = "PUT",
                            .url = endpoint + "/latest/api/token",
                            .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}},
                            .bypasses_proxy = true};
  CO_TRY(const Bytes token, co_await call(request));
  request.method = "GET";
  request.url = endpoint + "/latest/meta-data/iam/security-credentials/";
  request.headers = {{"x-aws-ec2-metadata-token", std::string(text::trim(as_text(token)))}};
  CO_TRY(const Bytes roles, co_await call(request));
  request.url += text::trim(text::split(as_text(roles), '\n').front());
  CO_TRY(const Bytes json, co_await call(request));
  co_return tiering::parse_json_credentials(json);
}

runtime::Task<Result<std::string>> CredentialChain::read_token(std::string path) {
  const Result<Bytes> file = co_await runtime::read_file(seams_.disk, path);
  if (!file) co_return invalid(fmt::format("{}: {}", path, file.error().message()));
  co_return std::string(text::trim(as_text(*file)));
}

runtime::Task<Result<Bytes>> CredentialChain::call(runtime::HttpCall request) {
  for (const auto& [name, value] : request.headers) {
    if (!tiering::is_header_value(value))
      co_return invalid("the token contains a control character");
  }
  const auto url = security::Url::parse(request.url);
  if (!url || url->scheme == security::Url::Scheme::file) co_return invalid("its URL is not valid");
  request.bypasses_proxy |= config::is_loopback(url->host);
  request.stall_timeout = credentials_timeout;
  CO_TRY(runtime::HttpReply reply, co_await send_with_either_ca(std::move(request)));
  const auto failure = tiering::s3_failure(reply.status, reply.body);
  if (!failure) co_return std::move(reply.body);
  co_return invalid(fmt::format("it responds with status {}{}{}", failure->status,
                                failure->code.empty() ? "" : " ", failure->code));
}

/// The store may have a private CA while STS has a public one.
runtime::Task<Result<runtime::HttpReply>> CredentialChain::send_with_either_ca(
    runtime::HttpCall request) {
  request.ca_file = ca_file();
  Result<runtime::HttpReply> reply = co_await seams_.http.send(request);
  if (ca_file().empty() || code_of(reply) != ErrorCode::invalid_config) co_return reply;
  request.ca_file.clear();
  Result<runtime::HttpReply> second = co_await seams_.http.send(request);
  if (code_of(second) == ErrorCode::invalid_config) co_return reply;
  co_return second;
}

}  // namespace cairn::remote
