// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <pugixml.hpp>

#include <cairn/base/json_fields.hpp>
#include <cairn/base/text.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/base/time_reader.hpp>
#include <cairn/tiering/s3_responses.hpp>

namespace cairn::tiering {
namespace {

/// A word of a response that is safe to show; empty if it is anything else.
std::string plain_word(std::string_view text) {
  constexpr std::size_t longest = 64;
  const bool is_plain = std::ranges::all_of(text, [](char c) {
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.';
  });
  return is_plain && text.size() <= longest ? std::string(text) : std::string();
}

/// "2026-12-29T12:00:00Z". Stores send UTC, and a fraction of a second does not matter.
std::optional<WallTime> parse_iso_time(std::string_view text) {
  TimeReader reader(text);
  const std::chrono::sys_days day{std::chrono::days(reader.days())};
  reader.require("Tt ");
  const std::chrono::seconds time(reader.seconds());
  constexpr int nanosecond_digits = 9;
  const auto fraction = std::chrono::floor<std::chrono::milliseconds>(
      std::chrono::nanoseconds(reader.fraction(nanosecond_digits)));
  return reader.is_good() ? std::optional<WallTime>(day + time + fraction) : std::nullopt;
}

Result<security::AwsCredentials> checked(security::AwsCredentials credentials) {
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty() ||
      !is_header_value(credentials.access_key_id) ||
      !is_header_value(credentials.session_token.value))
    return invalid("it has no valid credentials");
  return credentials;
}

bool has_skewed_clock(const S3Failure& failure, WallTime now) {
  constexpr std::chrono::minutes tolerance(14);
  return failure.code == "RequestTimeTooSkewed" ||
         (failure.status == 403 && failure.server_time &&
          std::chrono::abs(*failure.server_time - now) > tolerance);
}

/// A denied key has the code AccessDenied, so only the message distinguishes it.
bool names_kms(std::string_view code, std::string_view message) {
  return code.starts_with("KMS") || message.contains("kms:Decrypt") ||
         message.contains("kms:GenerateDataKey") || message.contains("master key");
}

/// "status 403 AccessDenied".
std::string status_text(const S3Failure& failure) {
  return fmt::format("status {}{}{}", failure.status, failure.code.empty() ? "" : " ",
                     failure.code);
}

std::string explain_denial(const S3Failure& failure, const S3Request& request) {
  if (request.permission == "s3:GetObject") {
    return fmt::format(
        "the store responds with {}; either the object does not exist and the credentials from {} "
        "lack s3:ListBucket on the bucket {}, or they lack s3:GetObject for the object or "
        "kms:Decrypt for its KMS key",
        status_text(failure), request.credential_source, request.bucket);
  }
  const std::string_view for_kms = request.permission == "s3:PutObject"
                                       ? " (with SSE-KMS also kms:GenerateDataKey and kms:Decrypt)"
                                       : "";
  return fmt::format(
      "the store responds with {} to a {} in the bucket {}; grant {}{} to the credentials from {}, "
      "and check that the bucket's policy does not deny it",
      status_text(failure), request.method, request.bucket, request.permission, for_kms,
      request.credential_source);
}

}  // namespace

bool S3Failure::is_transient() const {
  constexpr std::array statuses{200, 408, 429, 500, 502, 503, 504};
  return std::ranges::count(statuses, status) > 0 || code == "RequestTimeout" ||
         code == "BadDigest" || code == "XAmzContentSHA256Mismatch" || code == "IncompleteBody" ||
         code == "ConditionalRequestConflict" || code.ends_with("ThrottlingException");
}

bool S3Failure::concerns_credentials() const {
  return code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired" ||
         code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch";
}

std::optional<S3Failure> s3_failure(int status, BytesView xml) {
  pugi::xml_document document;
  document.load_buffer(xml.data(), xml.size());
  pugi::xml_node error = document.child("Error");
  if (error.empty()) error = document.child("ErrorResponse").child("Error");
  if (status / 100 == 2 && error.empty()) return std::nullopt;
  return S3Failure{
      .status = status,
      .code = plain_word(error.child_value("Code")),
      .region = plain_word(error.child_value("Region")),
      .concerns_kms = names_kms(error.child_value("Code"), error.child_value("Message"))};
}

std::optional<WallTime> parse_http_date(std::string_view text) {
  const auto words = text::split(text, ' ');
  if (words.size() != 6 || words[2].size() != 3) return std::nullopt;
  const std::size_t month = std::string_view("JanFebMarAprMayJunJulAugSepOctNovDec").find(words[2]);
  if (month == std::string_view::npos) return std::nullopt;
  return parse_iso_time(
      fmt::format("{}-{:02}-{:0>2}T{}", words[3], month / 3 + 1, words[1], words[4]));
}

std::string aws_endpoint(std::string_view service, std::string_view region) {
  // From botocore's partitions.json.
  constexpr std::array<std::pair<std::string_view, std::string_view>, 6> domains{
      {{"cn-", "amazonaws.com.cn"},
       {"eusc-", "amazonaws.eu"},
       {"us-iso-", "c2s.ic.gov"},
       {"us-isob-", "sc2s.sgov.gov"},
       {"us-isof-", "csp.hci.ic.gov"},
       {"eu-isoe-", "cloud.adc-e.uk"}}};
  std::string_view domain = "amazonaws.com";
  for (const auto& [prefix, other] : domains) {
    if (region.starts_with(prefix)) domain = other;
  }
  return fmt::format("https://{}.{}.{}", service, region, domain);
}

std::string_view s3_permission(const security::AwsRequest& request) {
  if (request.method == "DELETE")
    return request.query.contains("uploadId") ? "s3:AbortMultipartUpload" : "s3:DeleteObject";
  if (request.method != "GET") return "s3:PutObject";
  if (request.query.contains("uploads")) return "s3:ListBucketMultipartUploads";
  if (request.query.contains("versions")) return "s3:ListBucketVersions";
  if (request.query.contains("versionId")) return "s3:GetObjectVersion";
  return request.query.contains("list-type") ? "s3:ListBucket" : "s3:GetObject";
}

std::string explain(const S3Failure& failure, const S3Request& request,
                    std::string_view url_setting) {
  const std::string& code = failure.code;
  const std::string region = plain_word(failure.region);
  if (has_skewed_clock(failure, request.time)) {
    return "this machine's clock differs from the store's by 15 minutes or more; synchronize the "
           "clock";
  }
  if (!region.empty() && region != request.region) {
    return fmt::format("the bucket {} is in the region {}, not {}; add ?region={} to {}",
                       request.bucket, region, request.region, region, url_setting);
  }
  if (code == "NoSuchBucket") {
    return fmt::format("the bucket {} does not exist; create it, or correct {}", request.bucket,
                       url_setting);
  }
  if (code == "PermanentRedirect" || code == "AuthorizationHeaderMalformed" ||
      failure.status / 100 == 3) {
    return fmt::format("the bucket {} is not in the region {}; correct ?region= in {}",
                       request.bucket, request.region, url_setting);
  }
  const std::string_view source = request.credential_source;
  if (code == "InvalidAccessKeyId")
    return fmt::format("the store does not know the access key ID from {}; correct it", source);
  if (code == "SignatureDoesNotMatch")
    return fmt::format("the secret access key from {} is wrong; correct it", source);
  if (failure.concerns_credentials())
    return fmt::format("the session token from {} is expired or invalid; renew it", source);
  if (code == "InvalidObjectState") {
    return "the object is archived (InvalidObjectState); restore it and copy it to a storage class "
           "with immediate access, and remove the lifecycle rule or the Intelligent-Tiering "
           "configuration that archives objects";
  }
  if (failure.concerns_kms) {
    return fmt::format(
        "the store cannot use the KMS key ({}); check that the key exists, is enabled and is "
        "within its request quota, and grant kms:GenerateDataKey and kms:Decrypt on it to the "
        "credentials from {}",
        status_text(failure), source);
  }
  if (failure.status == 403) return explain_denial(failure, request);
  return fmt::format("the store responds with {}; check the store and the endpoint",
                     status_text(failure));
}

std::optional<S3Listing> parse_listing(BytesView xml, std::string_view folder) {
  pugi::xml_document document;
  if (document.load_buffer(xml.data(), xml.size()).status != pugi::status_ok) return std::nullopt;
  const pugi::xml_node root = document.child("ListBucketResult");
  if (root.empty()) return std::nullopt;
  S3Listing listing;
  if (root.child("IsTruncated").text().as_bool()) {
    listing.next_token = root.child_value("NextContinuationToken");
    if (listing.next_token.empty()) return std::nullopt;
  }
  for (const pugi::xml_node object : root.children("Contents")) {
    const std::string_view key = object.child_value("Key");
    const auto size = text::number<std::uint64_t>(object.child_value("Size"));
    if (!size || !key.starts_with(folder)) return std::nullopt;
    // S3's console represents a folder by an empty object with the folder's key.
    const std::string_view name = key.substr(folder.size());
    if (name.empty() || name.contains('/')) continue;
    listing.sizes.emplace(key, *size);
    listing.times.emplace(key,
                          parse_iso_time(object.child_value("LastModified")).value_or(WallTime()));
  }
  return listing;
}

bool S3Versions::add_page(BytesView xml, std::map<std::string, std::string>& query) {
  pugi::xml_document document;
  if (document.load_buffer(xml.data(), xml.size()).status != pugi::status_ok) return false;
  const pugi::xml_node root = document.child("ListVersionsResult");
  if (root.empty()) return false;
  for (const pugi::xml_node entry : root.children()) {
    const std::string_view kind = entry.name(), key = entry.child_value("Key");
    if (kind != "Version" && kind != "DeleteMarker") continue;
    const auto time = parse_iso_time(entry.child_value("LastModified"));
    const auto size = text::number<std::uint64_t>(entry.child_value("Size"));
    if (!time || !key.starts_with(folder_) || (kind == "Version" && !size)) return false;
    if (*time > time_ || key.substr(folder_.size()).contains('/')) continue;
    const Version version{entry.child_value("VersionId"), *time,
                          kind == "Version" ? size : std::nullopt};
    const auto [known, is_first] = newest_.try_emplace(std::string(key), version);
    if (known->second.time < version.time) known->second = version;
  }
  is_complete_ = !root.child("IsTruncated").text().as_bool();
  const auto asked = query;
  query["key-marker"] = root.child_value("NextKeyMarker");
  query["version-id-marker"] = root.child_value("NextVersionIdMarker");
  return is_complete_ || (!query["key-marker"].empty() && query != asked);
}

std::vector<std::string> upload_ids(BytesView xml, std::string_view key) {
  pugi::xml_document document;
  document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node root = document.document_element();
  std::vector<std::string> ids;
  if (const std::string_view id = root.child_value("UploadId"); !id.empty()) ids.emplace_back(id);
  for (const pugi::xml_node upload : root.children("Upload")) {
    if (upload.child_value("Key") == key) ids.emplace_back(upload.child_value("UploadId"));
  }
  return ids;
}

std::string completion_xml(const std::vector<std::string>& etags) {
  struct Text : pugi::xml_writer {
    void write(const void* data, std::size_t size) override {
      text.append(static_cast<const char*>(data), size);
    }
    std::string text;
  };
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  root.append_attribute("xmlns") = "http://s3.amazonaws.com/doc/2006-03-01/";
  for (std::size_t i = 0; i < etags.size(); ++i) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("PartNumber").text() = i + 1;
    part.append_child("ETag").text() = etags[i].c_str();
  }
  Text written;
  document.save(written, "", pugi::format_raw);
  return written.text;
}

Result<security::AwsCredentials> parse_sts_credentials(BytesView xml) {
  pugi::xml_document document;
  document.load_buffer(xml.data(), xml.size());
  const pugi::xml_node found =
      document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return checked({.access_key_id = found.child_value("AccessKeyId"),
                  .secret_access_key = {found.child_value("SecretAccessKey")},
                  .session_token = {found.child_value("SessionToken")},
                  .expiry = parse_iso_time(found.child_value("Expiration"))});
}

Result<security::AwsCredentials> parse_json_credentials(BytesView json) {
  const nlohmann::json root = parse_json(as_text(json));
  return checked({.access_key_id = json_text(root, "AccessKeyId"),
                  .secret_access_key = {json_text(root, "SecretAccessKey")},
                  .session_token = {json_text(root, "Token")},
                  .expiry = parse_iso_time(json_text(root, "Expiration"))});
}

Result<std::optional<security::AwsCredentials>> parse_profile(BytesView file,
                                                              std::string_view profile) {
  TRY(const std::string content, decode_text(as_text(file)));
  std::map<std::string, std::string> keys;
  bool is_wanted = false;
  for (std::string_view line : text::split(content, '\n')) {
    line = text::trim(line);
    if (line.starts_with('[')) {
      const std::string_view name = text::trim(line.substr(1, line.find(']') - 1));
      is_wanted = name == profile || name == fmt::format("profile {}", profile);
    } else if (const std::size_t equals = line.find('='); is_wanted && equals != line.npos) {
      keys[text::lower(text::trim(line.substr(0, equals)))] = text::trim(line.substr(equals + 1));
    }
  }
  for (const char* key : {"role_arn", "credential_process", "sso_session", "sso_start_url"}) {
    if (keys.contains(key))
      return invalid(fmt::format("it uses {}, and Cairn reads only access keys from it", key));
  }
  if (!keys.contains("aws_access_key_id")) return std::nullopt;
  return checked({.access_key_id = keys["aws_access_key_id"],
                  .secret_access_key = {keys["aws_secret_access_key"]},
                  .session_token = {keys["aws_session_token"]}});
}

bool is_header_value(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

}  // namespace cairn::tiering
