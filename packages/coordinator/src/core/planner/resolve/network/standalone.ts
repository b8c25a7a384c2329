import {
  type ClusterSpec,
  createMessage,
  datastoreOf,
  FALLBACK_ROUTE,
  type HostId,
  type Message,
  type ResolvedConfig,
} from '@drover/protocol'
import { ipFamiliesOf } from '@drover/protocol/spec'
import { hostNameOf } from '../../cluster-state/names.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'

type Standalone = {
  readonly fields: Pick<ResolvedConfig, 'standalone'>
  readonly why: readonly Message[]
  /** The server goes back to its own address. */
  readonly isEnding: boolean
}

/**
 * On etcd a host isn't standalone, because a second host could then join only after a move of the whole
 * cluster. The fallback link has no IPv6.
 */
export const canBeStandalone = (spec: ClusterSpec, hostCount: number): boolean =>
  hostCount === 1 && datastoreOf(spec) === 'sqlite' && !ipFamiliesOf(spec).includes(6)

/** Decides whether the only host runs k3s at a fixed address. */
export const resolveStandalone = (input: ResolveInput, hosts: readonly HostId[]): Standalone => {
  const { spec } = input
  const [only] = hosts
  if (spec.network.standalone !== true || only === undefined || !canBeStandalone(spec, hosts.length))
    return { fields: {}, why: [], isEnding: input.previous?.standalone === true }
  const { ip, link } = FALLBACK_ROUTE
  return {
    fields: { standalone: true },
    isEnding: false,
    why: [createMessage('address.standalone', { host: hostNameOf(input, only), ip, link })],
  }
}
