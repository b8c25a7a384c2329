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

/** `port` defaults to a free one. With `hasBackups`, every reported snapshot counts as backed up. */
export type CoordinatorOptions = {
  readonly root: string
  readonly uses: number
  readonly port?: number
  readonly hasBackups?: true
  readonly isProfiled?: boolean
}

/**
 * Every message is answered with the status. `profile` is the path, without extension, of profiles to write
 * first.
 */
export type CoordinatorCommand = { readonly profile?: string }

/**
 * The coordinator's state, and its longest event-loop delay since the previous query, in ms. `healthy` counts
 * the clusters in the overview without a failing or unknown condition.
 */
export type CoordinatorStatus = {
  readonly heapBytes: number
  readonly heldMs: number
  readonly online: number
  readonly healthy: number
}

/** Tells the API client process to request `path` sequentially, `times` times. */
export type ApiTimingJob = {
  readonly place: CoordinatorEndpoint
  readonly path: string
  readonly times: number
  readonly pauseMs?: number
}

/** Response times from the API client process, in ascending order, and the size of the last body. */
export type ResponseTimes = { readonly ms: readonly number[]; readonly bytes: number }
