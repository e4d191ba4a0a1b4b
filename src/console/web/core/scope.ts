// SPDX-License-Identifier: Apache-2.0
// The lifetime of a view. Its requests, timers and listeners end with it.

export class Scope {
  private readonly controller = new AbortController();
  readonly signal = this.controller.signal;

  constructor(parent?: Scope) {
    if (parent) this.listen(parent.signal, "abort", () => this.end());
  }

  end(): void {
    this.controller.abort();
  }

  hasEnded(): boolean {
    return this.signal.aborted;
  }

  onEnd(action: () => void): void {
    this.signal.addEventListener("abort", action);
  }

  listen(target: EventTarget, type: string, action: (event: Event) => void): void {
    target.addEventListener(type, action, { signal: this.signal });
  }

  /** Resolves after the delay, once the tab is visible. It never resolves after the scope's end. */
  pause(milliseconds: number): Promise<void> {
    const wait = new Scope(this);
    return new Promise((resolve) => {
      const resume = () => {
        if (document.hidden || wait.hasEnded()) return;
        wait.end();
        resolve();
      };
      const timer = setTimeout(() => {
        wait.listen(document, "visibilitychange", resume);
        resume();
      }, milliseconds);
      wait.onEnd(() => clearTimeout(timer));
    });
  }
}
