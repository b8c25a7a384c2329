/**
 * The address and credentials of the benchmark's coordinator. `token` is a join token with one use per host,
 * and `api` is an operator API token.
 */
export type CoordinatorEndpoint = {
  readonly url: string
  readonly pin: string
  readonly key: string
  readonly token: string
  readonly api: string
}

/** Command for the simulated hosts' process: enrol all hosts, or start reporting facts every `everyMs`. */
export type SimulatedHostsCommand =
  | { readonly do: 'enrol'; readonly place: CoordinatorEndpoint }
  | { readonly do: 'facts'; readonly everyMs: number }

/**
 * Status from the simulated hosts' process: `ready` once the keys are generated, and `open` once all sessions
 * are open, with the time that took.
 */
export type SimulatedHostsStatus =
  | { readonly is: 'ready' }
  | { readonly is: 'open'; readonly ms: number; readonly lost: number }

/** The coordinator's longest event-loop delay since the previous query, in ms. */
export type EventLoopDelay = { readonly heldMs: number }

/** Tells the API client process to request `path` sequentially, `times` times. */
export type ApiTimingJob = {
  readonly place: CoordinatorEndpoint
  readonly path: string
  readonly times: number
}

/** Response times from the API client process, in ascending order. */
export type ResponseTimes = { readonly ms: readonly number[] }

/** The event stream for the reader process to follow, and the request headers of each session. */
export type EventStreamReaderJob = {
  readonly url: string
  readonly sessions: readonly Readonly<Record<string, string>>[]
}
