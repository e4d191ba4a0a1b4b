// SPDX-License-Identifier: Apache-2.0
// use_task: the completion token by which a Task awaits an operation of Asio's. Cancelling the task
// cancels the operation. Its error is taken by boost::asio::redirect_error(use_task, error);
// without that it is thrown, as by Asio's own tokens.
#pragma once

#include <optional>
#include <tuple>
#include <utility>

#include <boost/asio/async_result.hpp>
#include <boost/system/system_error.hpp>

#include <cairn/base/assert.hpp>
#include <cairn/runtime/task.hpp>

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

  void operator()(Values... told) {
    slot.clear();
    values->emplace(std::move(told)...);
    waiter->go_on();
  }

  Executor executor;
  cancellation_slot_type slot;
  Waiter* waiter;
  std::optional<std::tuple<Values...>>* values;
};

inline void result_of_operation() {}
template <class Value>
Value result_of_operation(Value value) {
  return value;
}
inline void result_of_operation(boost::system::error_code error) {
  if (error) throw boost::system::system_error(error);
}
template <class Value>
Value result_of_operation(boost::system::error_code error, Value value) {
  result_of_operation(error);
  return value;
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
    ASSERT(state.context.is_run_by_asio(), "an operation of Asio's needs Loop::asio");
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
