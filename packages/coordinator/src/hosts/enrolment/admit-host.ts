import { isDeepStrictEqual } from 'node:util'
import { createMessage, DroverError, type Message } from '@drover/protocol'
import type { HelloBody } from '@drover/protocol/wire'
import {
  type AdmissionDecision,
  type AdmissionPolicy,
  type AuthenticatedHello,
  type EnrolHello,
  hostIdOf,
  type ResumeHello,
} from '@drover/protocol/node'
import { commit, commitHostReport } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'
import { readJoinRightExpiries } from '../../store/auth/api-tokens.ts'
import type { Changes } from '../../store/changes.ts'
import { type HostRow, readHostByKey } from '../../store/hosts.ts'
import { type JoinTokenRow, readJoinToken } from '../../store/auth/join-tokens.ts'
import { clusterOfHost, hostByName } from '../../fleet/state/queries.ts'
import { detectOlderDatabase, initialStepCounter, recordNewerEpoch } from './detect-older-database.ts'
import { hasSeenLaterTerm } from '../../fleet/leadership/epochs.ts'
import { isRedirectedRecently } from '../sessions/coordinator-addresses.ts'
import { hostFromRecord, identityOf, newHost, recordSerialOf } from './host-row.ts'
import { asRemovedHost, disconnectRemovedHost } from './remove-host.ts'
import { hasCondition } from '../../fleet/state/host-conditions.ts'

type Deps = ChangeDeps & Pick<Context, 'epoch' | 'startedAt' | 'log' | 'wallTime' | 'hub'>

const refusalDecision = (
  code: 'token-refused' | 'unknown-node' | 'revoked' | 'suspended' | 'busy',
  retryAfterMs = 60_000,
): AdmissionDecision => ({ ok: false, code, retryAfterMs })

/**
 * Decides which hosts may connect. Consumes join tokens, recognises known hosts, and readmits hosts that are
 * missing from a restored database backup.
 */
export const createHostAdmission = (context: Deps): AdmissionPolicy => ({
  tokenKey: async (id) => (await readJoinToken(context.db, id))?.publicKey ?? null,
  enrol: (greeting) =>
    context.withLock(async () => refuseIfRemoved(context, greeting) ?? enrol(context, greeting)),
  resume: (greeting) =>
    context.withLock(async () => refuseIfRemoved(context, greeting) ?? resume(context, greeting)),
})

/** Refuses a removed host, even if an older database backup has no record of its removal. */
const refuseIfRemoved = ({ removals }: Deps, { nodePub }: AuthenticatedHello): AdmissionDecision | null =>
  removals.has(hostIdOf(nodePub)) ? refusalDecision('revoked', 3_600_000) : null

/**
 * Enrols a host. A host whose key is already known needs and consumes no token, because it only lost the
 * response or its enrolment record.
 */
const enrol = async (context: Deps, greeting: EnrolHello): Promise<AdmissionDecision> => {
  const now = context.now()
  const known = await readHostByKey(context.db, greeting.nodePub)
  if (known !== null) return resume(context, { ...greeting, claimed: null })
  const token = await readJoinToken(context.db, greeting.tokenId)
  if (
    token === null ||
    ((await readJoinRightExpiries(context.db)).get(token.createdBy) ?? 0) <= context.wallTime()
  )
    return refusalDecision('token-refused')
  const replaced = hostToReplace(context, token)
  const host = newHost(context, { greeting, token, replaced, now })
  const message = createMessage('host.enrolled', { host: host.name, address: greeting.remoteAddress })
  const isEnrolled = await commitEnrolment(context, {
    tokenUses: [{ id: token.id, host: host.id, now: context.wallTime() }],
    hosts: [...(replaced === null ? [] : [asRemovedHost(replaced)]), host],
    fences: initialStepCounter(host),
    settings: await inheritedOperatorLabels(context.db, host.id, {
      from: replaced === null ? [] : [replaced.id],
      added: token.creatorRole === 'admin' ? [] : Object.keys(token.labels),
    }),
    events: [{ at: now, host: host.name, said: message }],
  })
  if (!isEnrolled) return refusalDecision('token-refused')
  if (replaced !== null) disconnectRemovedHost(context, replaced.id)
  context.log.info({ host: host.name, address: greeting.remoteAddress }, 'host enrolled')
  return admissionDecision(host)
}

/** Commits an enrolment. Returns false, without changing anything, if the join token has no uses left. */
const commitEnrolment = async (context: Deps, changes: Changes): Promise<boolean> => {
  try {
    await commit(context, changes)
    return true
  } catch (error) {
    if (error instanceof DroverError && error.code === 'enrol.token') return false
    throw error
  }
}

/**
 * Returns the old host that a `--replace` join token replaces. Returns null if there is none, or if it is
 * connected or in a cluster.
 */
const hostToReplace = ({ state }: Deps, token: JoinTokenRow): HostRow | null => {
  const host = token.replaces === null ? null : hostByName(state, token.replaces)
  return host === null || state.live.get(host.id)?.online === true || clusterOfHost(state, host.id) !== null
    ? null
    : host
}

/**
 * Looks in memory first, because parsing a stored row costs more than the rest of a handshake. Only removed
 * hosts are missing from memory.
 */
const findKnownHost = async ({ db, state }: Deps, key: Uint8Array): Promise<HostRow | null> => {
  const host = state.hosts.get(hostIdOf(key))
  return host !== undefined && Buffer.compare(host.publicKey, key) === 0 ? host : readHostByKey(db, key)
}

const resume = async (context: Deps, greeting: ResumeHello): Promise<AdmissionDecision> => {
  const known = await findKnownHost(context, greeting.nodePub)
  if (known === null)
    return greeting.claimed === null ? refusalDecision('unknown-node') : readmitFromRecord(context, greeting)
  if (isRedirectedRecently(context, known.id, greeting.body)) return refusalDecision('busy', 0)
  await detectOlderDatabase(context, known, greeting.body)
  // Record a later term now, because a host that has seen one may disconnect before its session opens.
  if (hasSeenLaterTerm(context, greeting.body))
    await recordNewerEpoch(context, known, greeting.body.maxEpochSeen)
  const findings = detectRollback(known, greeting.body)
  const row: HostRow = {
    ...known,
    ...identityOf(greeting, known.id),
    lastSeen: context.now(),
    findings: [...known.findings, ...findings],
  }
  const events = findings.map((message) => ({ at: context.now(), host: row.name, said: message }))
  // After a restart of the coordinator, a whole fleet reconnects with nothing new to store.
  if (isDeepStrictEqual({ ...row, lastSeen: known.lastSeen }, known))
    applyChanges(context.state, { hosts: [row] })
  else await commitHostReport(context, { hosts: [row], events })
  return admissionDecision(row)
}

/**
 * Returns a warning if the host's count of boots or of accepted steps has decreased, which means that it was
 * rolled back to an earlier state. The warning is stored until the operator acknowledges it, because the next
 * connection would report the same counts and look normal.
 */
const detectRollback = (known: HostRow, hello: HelloBody): Message[] => {
  const isOlder = hello.bootCount < known.bootCount || hello.journalHead.count < known.journalCount
  return isOlder && !hasCondition(known, 'rolled-back')
    ? [createMessage('host.rolled-back', { host: known.name })]
    : []
}

/**
 * Readmits a host that is missing from a restored database but presents an enrolment record signed by this
 * coordinator. The host needs approval again, unless the record shows that it was active and not restricted
 * to a role or cluster.
 */
const readmitFromRecord = async (context: Deps, greeting: ResumeHello): Promise<AdmissionDecision> => {
  const row = hostFromRecord(context, greeting)
  const message = createMessage('host.enrolled', { host: row.name, address: greeting.remoteAddress })
  await commit(context, {
    hosts: [row],
    fences: initialStepCounter(row),
    events: [{ at: row.lastSeen ?? row.enrolledAt, host: row.name, said: message }],
  })
  return admissionDecision(row)
}

const admissionDecision = (host: HostRow): AdmissionDecision => ({
  ok: true,
  nodeId: host.id,
  state: host.state === 'pending' ? 'pending' : host.state === 'suspended' ? 'suspended' : 'active',
  serial: recordSerialOf(host),
  enrolledAt: host.enrolledAt,
})
