import type { Host } from '../../lab/host.ts'

/** The k3s that the contract tests run against: the fake k3s, or the real binary in `K3S_BIN`. */
export type K3sUnderTest = {
  readonly kind: 'stand-in' | 'k3s'
  /** Path of the executable on this machine. */
  readonly binary: string
  /** Directory of image archives (`K3S_IMAGES`), so pods can run without a registry. */
  readonly images: string | undefined
}

/** The hosts that the k3s contract tests use: a server, its agent, and a spare host for failure cases. */
export type K3sTestHosts = {
  readonly subject: K3sUnderTest
  readonly server: Host
  readonly agent: Host
  readonly spare: Host
}

/** The secret parts of the server token and the agent token. */
export const K3S_TOKEN_SECRETS = { server: 'contract-server-secret', agent: 'contract-agent-secret' } as const

/** One k3s behaviour that Drover relies on. `check` throws if k3s behaves differently. */
export type BehaviourCheck<S> = { readonly name: string; readonly check: (site: S) => Promise<void> }

/** A group of checks that share their setup and run in order. */
export type CheckGroup<S> = {
  readonly title: string
  readonly prepare?: (site: S) => Promise<void>
  readonly facts: readonly BehaviourCheck<S>[]
}

/** A k3s behaviour that is checked on one server and its agent. */
export type K3sCheck = BehaviourCheck<K3sTestHosts>

/** A group of checks that run on one server and its agent. */
export type K3sCheckGroup = CheckGroup<K3sTestHosts>
