// Tells a reconnecting host which of its reports are stored, so that it sends only what has changed.
import type { HostId } from '@drover/protocol'
import { factsDigest, reportDigest } from '@drover/protocol/node'
import type { AcceptMessage, HelloBody } from '@drover/protocol/wire'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { StoredFacts } from '../../store/hosts.ts'
import { hostBootIdOf } from '../orders/dispatch.ts'
import { mayReceive } from '../../fleet/hub/index.ts'

/**
 * The facts that a session's heartbeats confirm, keyed by the session's HELLO. These are the facts whose
 * digest was offered, or the facts that the host last reported.
 */
export type ConfirmableFacts = WeakMap<HelloBody, StoredFacts['value']>

/**
 * Returns the digests for ACCEPT. Reports from another boot are left out, because they may come from a cloned
 * machine.
 */
export const offerDigests = (
  { hosts }: FleetState,
  confirmable: ConfirmableFacts,
  { nodeId, hello }: { readonly nodeId: string; readonly hello: HelloBody },
): Pick<AcceptMessage, 'digests'> => {
  const host = hosts.get(nodeId as HostId)
  if (!mayReceive({ hello }) || host?.facts?.boot !== hostBootIdOf({ hello })) return {}
  confirmable.set(hello, host.facts.value)
  const sections = Object.entries(host.inventory.sections).map(
    ([name, section]) => [name, reportDigest(section)] as const,
  )
  return { digests: { ...Object.fromEntries(sections), facts: factsDigest(host.facts.value) } }
}
