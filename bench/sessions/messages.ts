/**
 * What hosts need to find and join the coordinator of the bench; `token` is for as many hosts as are to come,
 * `api` is an operator's.
 */
export type Place = {
  readonly url: string
  readonly pin: string
  readonly key: string
  readonly token: string
  readonly api: string
}

/** From the bench to the process of the hosts: enrol them all, or report facts every so many ms from now on. */
export type ToHosts =
  | { readonly do: 'enrol'; readonly place: Place }
  | { readonly do: 'facts'; readonly everyMs: number }

/** From the process of the hosts: the keys are made; all sessions are open, after so many ms. */
export type FromHosts =
  | { readonly is: 'ready' }
  | { readonly is: 'open'; readonly ms: number; readonly lost: number }

/** From the coordinator: how long its event loop was held at most since it was asked last, in ms. */
export type Held = { readonly heldMs: number }

/** To the process that asks: this path, so many times, one after the other. */
export type Asked = { readonly place: Place; readonly path: string; readonly times: number }

/** From the process that asks: how long each answer took, the shortest first. */
export type Times = { readonly ms: readonly number[] }

/** Which stream the readers follow, and the headers of each one's session. */
export type Streams = { readonly url: string; readonly sessions: readonly Readonly<Record<string, string>>[] }
