import { hash } from 'node:crypto'
import { type HostFactsMessage, type HostId, TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import { fromUtf8, parseJsonBytesAs, withoutRaftIndex } from '@drover/protocol/node'
import type { HubDecoder, HubSession } from '../../fleet/hub/index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { StoredFacts } from '../../store/hosts.ts'

type Facts = StoredFacts['value']['facts']

const textOf = (facts: Facts): string => JSON.stringify(withoutRaftIndex(facts))

export const isSameFacts = (a: Facts, b: Facts): boolean => a === b || textOf(a) === textOf(b)

const AGE = /^\{"ageMs":(0|[1-9]\d{0,14}),/
const RAFT_INDEX = /"raftIndex":(?:0|[1-9]\d{0,14}),/

/** Splits a report into its age and a digest of the rest. Returns null if it isn't laid out as agents do. */
const fingerprintOf = (bytes: Uint8Array): { readonly ageMs: number; readonly digest: string } | null => {
  const text = fromUtf8(bytes) ?? ''
  const [head, age] = AGE.exec(text) ?? []
  if (head === undefined) return null
  const rest = text.slice(head.length).replace(RAFT_INDEX, '"raftIndex":0,')
  return { ageMs: Number(age), digest: hash('sha256', rest, 'base64') }
}

/**
 * Creates the decoder of `facts` messages. Nearly every report repeats the host's previous one, and is then
 * recognised by its digest instead of being parsed and validated again.
 */
export const createFactsDecoder = (state: FleetState): HubDecoder<HostFactsMessage> => {
  const previous = new WeakMap<HubSession, { readonly digest: string; readonly body: HostFactsMessage }>()
  return (session, bytes) => {
    const print = fingerprintOf(bytes)
    const last = previous.get(session)
    if (print !== null && print.digest === last?.digest)
      return { ok: true, value: { ...last.body, ageMs: print.ageMs } }
    const read = parseJsonBytesAs(TO_COORDINATOR_SCHEMAS.facts, bytes)
    if (!read.ok || print === null) return read
    const body = { ...read.value, facts: storedIfSame(state, session, read.value.facts) }
    previous.set(session, { digest: print.digest, body })
    return { ok: true, value: body }
  }
}

/** Avoids holding a second copy of a host's facts. */
const storedIfSame = (
  { hosts, cache }: FleetState,
  { nodeId }: HubSession,
  reported: HostFactsMessage['facts'],
): HostFactsMessage['facts'] => {
  const stored = hosts.get(nodeId as HostId)?.facts?.value.facts
  return stored !== undefined && isSameFacts(stored, reported) ? stored : cache.shareParts(reported)
}
