import type { HostId } from '@drover/protocol'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

/**
 * A new kubelet setting restarts k3s, so it waits until a user applies the spec while all hosts are
 * connected.
 */
export const keepsKubeletSettings = ({ followsAddresses, unasked, previous, view }: ResolveInput): boolean =>
  followsAddresses !== true ||
  unasked === true ||
  (Object.keys(previous?.roles ?? {}) as HostId[]).some((id) => view.hosts[id]?.online.value !== true)
