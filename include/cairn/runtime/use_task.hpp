// SPDX-License-Identifier: Apache-2.0
// use_task: the completion token by which a Task awaits an operation of Asio's. Cancelling the task
// cancels the operation. Its error is taken by boost::asio::redirect_error(use_task, error);
// without that it is thrown, as by Asio's own tokens.
#pragma once

#include <exception>
#include <optional>
#include <tuple>
#include <utility>

#include <boost/asio/async_result.hpp>
#include <boost/system/system_error.hpp>

#include <cairn/runtime/waiter.hpp>

namespace cairn::runtime {

struct UseTask {};
inline constexpr UseTask use_task{};

namespace detail {

template <class... Values>
struct Completion {
  using executor_type = Executor;
  using cancellation_slot_type = boost::asio::cancellation_slot;

  Executor get_executor() const noexcept { return executor; }
  cancellation_slot_type get_cancellation_slot() const noexcept { return slot; }

  void operator()(Values... arguments) {
    slot.clear();
    values->emplace(std::move(arguments)...);
    waiter->go_on();
  }

  Executor executor;
  cancellation_slot_type slot;
  Waiter* waiter;
  std::optional<std::tuple<Values...>>* values;
};

template <class... Values>
auto result_of_operation(Values... values) {
  if constexpr (sizeof...(Values) == 1) {
    return (std::move(values), ...);
  } else if constexpr (sizeof...(Values) > 1) {
    return std::tuple(std::move(values)...);
  }
}
template <class... Values>
auto result_of_operation(boost::system::error_code error, Values... values) {
  if (error) throw boost::system::system_error(error);
  return result_of_operation(std::move(values)...);
}
template <class... Values>
auto result_of_operation(std::exception_ptr exception, Values... values) {
  if (exception) std::rethrow_exception(std::move(exception));
  return result_of_operation(std::move(values)...);
}

}  // namespace detail
}  // namespace cairn::runtime

template <class... Values>
class boost::asio::async_result<cairn::runtime::UseTask, void(Values...)> {
 public:
  using return_type = cairn::runtime::Task<decltype(cairn::runtime::detail::result_of_operation(
      std::declval<Values>()...))>;

  template <class Initiation, class... Arguments>
  static return_type initiate(Initiation initiation, cairn::runtime::UseTask,
                              Arguments... arguments) {
    namespace runtime = cairn::runtime;
    runtime::TaskState& state = co_await runtime::detail::OwnState{};
    state.throw_if_cancelled();
    runtime::Waiter waiter;
    std::optional<std::tuple<std::decay_t<Values>...>> values;
    std::move(initiation)(
        runtime::detail::Completion<std::decay_t<Values>...>{
            state.context.get_executor(), state.to_asio.slot(), &waiter, &values},
        std::move(arguments)...);
    co_await waiter.suspend(runtime::Cancellation::ignored);  // Asio ends it, through the slot
    co_return std::apply(
        [](auto... each) { return runtime::detail::result_of_operation(std::move(each)...); },
        *std::move(values));
  }
};
