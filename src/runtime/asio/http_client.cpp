// SPDX-License-Identifier: Apache-2.0
// HttpClient on one multi handle of libcurl. libcurl names the sockets and the timeout to wait for,
// and Asio waits for them.
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cairn/base/text.hpp>
#include <cairn/runtime/curl_library.hpp>
#include <cairn/runtime/http_client.hpp>

namespace cairn::runtime::asio {
namespace {

/// One request and its response. Owner: the frame of send().
class CurlTransfer : public std::enable_shared_from_this<CurlTransfer> {
 public:
  CurlTransfer(Context& context, CURLM* multi, const HttpCall& call)
      : multi_(multi), call_(call), stall_timer_(context) {
    constexpr long buffer_bytes = 512 << 10, connect_seconds = 10;
    set(CURLOPT_URL, call.url.c_str());
    set(CURLOPT_CUSTOMREQUEST, call.method.c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_USERAGENT, "cairn");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);
    set(CURLOPT_PRIVATE, this);
    set(CURLOPT_WRITEFUNCTION, on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_HEADERFUNCTION, on_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_BUFFERSIZE, buffer_bytes);
    set(CURLOPT_CONNECTTIMEOUT, connect_seconds);
    set(CURLOPT_TIMEOUT, static_cast<long>(call.timeout.count()));
    if (!call.certificate_file.empty()) set(CURLOPT_SSLCERT, call.certificate_file.c_str());
    if (!call.key_file.empty()) set(CURLOPT_SSLKEY, call.key_file.c_str());
    if (call.bypasses_proxy) set(CURLOPT_PROXY, "");
    if (!call.ca_file.empty()) {
      set(CURLOPT_CAINFO, call.ca_file.c_str());
      set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (call.method == "PUT" || call.method == "POST") {
      set(CURLOPT_UPLOAD_BUFFERSIZE, buffer_bytes);
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call.body.size()));
      set(CURLOPT_POSTFIELDS, call.body.empty() ? "" : as_text(call.body).data());
      add_header("Expect:");
      if (!call.headers.contains("content-type"))
        add_header("Content-Type: application/octet-stream");
    }
    for (const auto& [name, value] : call.headers) add_header(fmt::format("{}: {}", name, value));
    set(CURLOPT_HTTPHEADER, headers_);
    curl().multi_add_handle(multi_, easy_);
  }
  CurlTransfer(const CurlTransfer&) = delete;
  CurlTransfer& operator=(const CurlTransfer&) = delete;
  ~CurlTransfer() {
    curl().multi_remove_handle(multi_, easy_);
    curl().easy_cleanup(easy_);
    curl().slist_free_all(headers_);
  }

  void end(CURLcode code) {
    if (code_) return;
    code_ = code;
    waiter_.wake(Wake::woken);
  }

  Task<Result<HttpReply>> reply() {
    watch_progress();
    co_await waiter_.suspend();
    if (!code_) co_return fail(ErrorCode::request_timed_out, "cancelled");
    if (*code_ == CURLE_OK) {
      long status = 0;
      curl().easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
      reply_.status = static_cast<int>(status);
      co_return std::move(reply_);
    }
    if (*code_ == CURLE_WRITE_ERROR) co_return invalid("the response is larger than expected");
    if (*code_ == CURLE_PEER_FAILED_VERIFICATION)
      co_return invalid("the server's certificate is not trusted, or is for another host");
    if (*code_ == CURLE_SSL_CACERT_BADFILE) co_return invalid("the CA file cannot be read");
    if (*code_ == CURLE_SSL_CERTPROBLEM)
      co_return invalid("the client certificate or its key cannot be read");
    co_return fail(ErrorCode::network_exception, curl().easy_strerror(*code_));
  }

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    curl().easy_setopt(easy_, option, value);
  }
  void add_header(const std::string& line) {
    headers_ = curl().slist_append(headers_, line.c_str());
  }

  /// libcurl's own limit is at least one byte per second. It would end a response that the server
  /// keeps alive with occasional white space.
  void watch_progress() {
    stall_timer_.expires_after(std::chrono::seconds(1));
    stall_timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
      const std::shared_ptr<CurlTransfer> self = weak.lock();
      if (!error && self != nullptr) self->check_progress();
    });
  }
  void check_progress() {
    const curl_off_t bytes = figure(CURLINFO_SIZE_UPLOAD_T) + figure(CURLINFO_SIZE_DOWNLOAD_T);
    const bool is_connecting = figure(CURLINFO_PRETRANSFER_TIME_T) == 0;  // with its own timeout
    if (std::exchange(transferred_, bytes) != bytes || is_connecting) {
      stalled_for_ = {};
    } else if (++stalled_for_ >= call_.stall_timeout) {
      end(CURLE_OPERATION_TIMEDOUT);
      return;
    }
    watch_progress();
  }
  curl_off_t figure(CURLINFO which) const {
    curl_off_t value = 0;
    curl().easy_getinfo(easy_, which, &value);
    return value;
  }

  static std::size_t on_body(char* bytes, std::size_t, std::size_t size, void* to) {
    CurlTransfer& self = *static_cast<CurlTransfer*>(to);
    Bytes& body = self.reply_.body;
    if (body.size() + size > self.call_.max_response_bytes) return 0;
    if (body.empty()) {
      const auto length = text::number<std::size_t>(self.reply_.header("content-length"));
      body.reserve(std::min(length.value_or(0), self.call_.max_response_bytes));
    }
    append(body, as_bytes({bytes, size}));
    return size;
  }

  static std::size_t on_header(char* bytes, std::size_t, std::size_t size, void* to) {
    CurlTransfer& self = *static_cast<CurlTransfer*>(to);
    self.stalled_for_ = {};
    const std::string_view line(bytes, size);
    if (const std::size_t colon = line.find(':'); colon != std::string_view::npos) {
      self.reply_.headers[text::lower(line.substr(0, colon))] = text::trim(line.substr(colon + 1));
    }
    return size;
  }

  CURLM* multi_;
  const HttpCall& call_;
  CURL* easy_ = new_curl_handle();
  curl_slist* headers_ = nullptr;
  HttpReply reply_;
  std::optional<CURLcode> code_;
  Waiter waiter_;
  boost::asio::steady_timer stall_timer_;
  curl_off_t transferred_ = 0;  // bytes of both bodies, at the last check
  std::chrono::seconds stalled_for_{0};
};

class CurlClient final : public HttpClient {
 public:
  explicit CurlClient(Context& context) : context_(context), timer_(context) {}
  CurlClient(const CurlClient&) = delete;
  CurlClient& operator=(const CurlClient&) = delete;
  ~CurlClient() override {
    if (multi_ != nullptr) curl().multi_cleanup(multi_);
    for (const auto& [descriptor, socket] : sockets_) socket->stream.release();
  }

  Task<Result<HttpReply>> send(const HttpCall& call) override {
    if (!loaded_curl()) co_return std::unexpected(loaded_curl().error());
    if (multi_ == nullptr) open();
    const auto transfer = std::make_shared<CurlTransfer>(context_, multi_, call);
    co_return co_await transfer->reply();
  }

 private:
  using Descriptor = boost::asio::posix::stream_descriptor;
  /// libcurl owns the descriptor.
  struct Socket {
    Descriptor stream;
    int wanted = 0, awaited = 0;  // CURL_POLL_IN and CURL_POLL_OUT
  };

  void open() {
    constexpr long idle_connections = 128;
    multi_ = curl().multi_init();
    curl().multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl().multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
    curl().multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, on_timeout);
    curl().multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
    curl().multi_setopt(multi_, CURLMOPT_MAXCONNECTS, idle_connections);
  }

  static int on_socket(CURL*, curl_socket_t descriptor, int what, void* client, void*) {
    CurlClient& self = *static_cast<CurlClient*>(client);
    std::shared_ptr<Socket>& socket = self.sockets_[descriptor];
    if (what == CURL_POLL_REMOVE) {
      if (socket != nullptr) socket->stream.release();
      self.sockets_.erase(descriptor);
      return 0;
    }
    if (socket == nullptr) {
      socket = std::make_shared<Socket>(Descriptor(self.context_));
      boost::system::error_code ignored;  // the transfer then ends by its timeout
      (void)socket->stream.assign(descriptor, ignored);
    }
    socket->wanted = what;
    self.watch(socket);
    return 0;
  }

  static int on_timeout(CURLM*, long milliseconds, void* client) {
    CurlClient& self = *static_cast<CurlClient*>(client);
    self.timer_.cancel();
    if (milliseconds < 0) return 0;
    self.timer_.expires_after(std::chrono::milliseconds(milliseconds));
    self.timer_.async_wait([&self](boost::system::error_code error) {
      if (!error) self.act(CURL_SOCKET_TIMEOUT, 0);
    });
    return 0;
  }

  void watch(const std::shared_ptr<Socket>& socket) {
    for (const int direction : {CURL_POLL_IN, CURL_POLL_OUT}) {
      if ((socket->wanted & ~socket->awaited & direction) == 0) continue;
      socket->awaited |= direction;
      const bool reads = direction == CURL_POLL_IN;
      auto on_ready = [this, socket, direction, reads](boost::system::error_code error) {
        socket->awaited &= ~direction;
        if (error || !socket->stream.is_open()) return;
        act(socket->stream.native_handle(), reads ? CURL_CSELECT_IN : CURL_CSELECT_OUT);
        if (socket->stream.is_open()) watch(socket);
      };
      socket->stream.async_wait(reads ? Descriptor::wait_read : Descriptor::wait_write, on_ready);
    }
  }

  void act(curl_socket_t descriptor, int events) {
    int count = 0;
    curl().multi_socket_action(multi_, descriptor, events, &count);
    while (const CURLMsg* message = curl().multi_info_read(multi_, &count)) {
      CurlTransfer* transfer = nullptr;
      curl().easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
      transfer->end(message->data.result);
    }
  }

  Context& context_;
  boost::asio::steady_timer timer_;
  CURLM* multi_ = nullptr;
  std::map<curl_socket_t, std::shared_ptr<Socket>> sockets_;
};

}  // namespace

std::unique_ptr<HttpClient> make_http_client(Context& context) {
  return std::make_unique<CurlClient>(context);
}

}  // namespace cairn::runtime::asio
