import type { ErrorCode, Json, StepKind, StepParams, StepResult, TypedOrder } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { AgentSettings } from '../../core/agent-settings.ts'
import type { UndoReport } from '../../core/step-machine.ts'

/** The result of a step's check phase. `partial` means that the work was started but not finished. */
export type StepCheckResult =
  | { readonly is: 'satisfied' | 'needed' | 'partial'; readonly message: string }
  | { readonly is: 'blocked'; readonly code: ErrorCode; readonly message: string; readonly evidence?: string }

/** A check result that prevents the step from starting. */
export type BlockedCheck = Extract<StepCheckResult, { is: 'blocked' }>

/** Creates a blocked check result with an error code and a message. */
export const blocked = (code: ErrorCode, message: string): BlockedCheck => ({ is: 'blocked', code, message })

/** Everything a step phase receives besides the host. */
export type StepContext<K extends StepKind> = {
  readonly order: TypedOrder<K>
  readonly params: StepParams<K>
  /**
   * The step's decrypted secrets by name. They are kept only here, in memory, and in the files that the step
   * installs.
   */
  readonly secrets: Readonly<Record<string, string>>
  readonly settings: AgentSettings
  /** Reports what the step is doing or waiting for. */
  readonly reportProgress: (detail: string) => void
  /** Aborts when the step times out. */
  readonly signal: AbortSignal
  /** Milliseconds since the step started, by a monotonic clock. */
  readonly elapsed: () => number
}

/** The phases of a step. `apply` and `undo` must be idempotent, because they run again after a crash. */
export type StepModule<K extends StepKind> = {
  /** Determines whether there is anything to do, without changing the host. */
  readonly check: (host: HostReader, context: StepContext<K>) => Promise<StepCheckResult>
  /**
   * Records the state before the first change, and makes rollback copies. Called once per attempt. Without it
   * the notes are null, and `undo` isn't called.
   */
  readonly note?: (host: HostWriter, context: StepContext<K>) => Promise<Json>
  /**
   * Changes the host. Returns data for `verify` (the receipt), which is written to the journal and must
   * contain no secrets.
   */
  readonly apply: (host: HostWriter, context: StepContext<K>, notes: Json) => Promise<Json>
  /**
   * Checks on the host that the step succeeded; only this phase can mark it as done. `receipt` is what
   * `apply` returned, or null if there was nothing to apply.
   */
  readonly verify: (host: HostReader, context: StepContext<K>, receipt: Json) => Promise<StepResult<K>>
  /** Restores the state recorded by `note`, or states why the step has no undo. */
  readonly undo:
    | ((host: HostWriter, context: StepContext<K>, notes: Json) => Promise<void>)
    | ((host: HostWriter, context: StepContext<K>, notes: Json) => Promise<UndoReport | null>)
    | 'irreversible'
    | 'nothing-to-undo'
}
