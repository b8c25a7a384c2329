import * as z from 'zod'
import { type EtcdFact, MAX_ETCD_MEMBERS } from '@drover/protocol'
import { parseJsonAs } from '../json.ts'
import { truncateText } from '../text.ts'

/**
 * A 64-bit etcd ID as a decimal string. A JSON number is rejected, because parsing would already have rounded
 * it.
 */
const EtcdIdSchema = z.lazy(() => z.string().regex(/^(?:0|[1-9][0-9]{0,19})$/))

/** A 64-bit number from etcd's gRPC gateway, limited to safe integers. The gateway omits it when it is zero. */
const EtcdNumberSchema = z.lazy(() => EtcdIdSchema.default('0').transform(Number).pipe(z.int()))

const ErrorResponseSchema = z.lazy(() => z.object({ message: z.string() }))

/**
 * Returns the message of an etcd error response, or the raw response if it has another format, truncated to
 * 200 characters.
 */
export const etcdErrorMessage = (text: string): string =>
  truncateText((parseJsonAs(ErrorResponseSchema, text)?.message ?? text).trim(), 200)

const HealthSchema = z.lazy(() => z.object({ health: z.literal('true') }))

/** Returns true if an etcd /health response reports a healthy member. */
export const parseEtcdHealth = (text: string): boolean => parseJsonAs(HealthSchema, text) !== null

/**
 * An etcd member's database size in bytes: in use, on disk, and its quota (null if etcd is too old to report
 * it). `full` lists the IDs of members with a NOSPACE alarm, which blocks all writes. It is only filled in if
 * etcd reports no other error.
 */
export type EtcdDatabaseSpace = {
  readonly used: number
  readonly disk: number
  readonly quota: number | null
  readonly full: readonly string[]
}

/**
 * An etcd member's status. IDs are decimal strings, `leader` is null if the member knows no leader, and
 * `revision` is that of its data. `corrupt` is present during a CORRUPT alarm, and lists the members that it
 * names.
 */
export type EtcdStatus = {
  readonly id: string
  readonly learner: boolean
  readonly leader: string | null
  readonly raftIndex: number
  /** How much of the log has taken effect on this member. */
  readonly appliedIndex: number
  readonly revision: number
  readonly space: EtcdDatabaseSpace
  readonly corrupt?: readonly string[]
}

/**
 * etcd's status response. Fields have defaults, because etcd's gRPC gateway omits zero, false and empty
 * values.
 */
const StatusSchema = z.lazy(() =>
  z.object({
    header: z.object({ member_id: EtcdIdSchema, revision: EtcdNumberSchema }),
    isLearner: z.boolean().default(false),
    leader: EtcdIdSchema.default('0'),
    raftIndex: EtcdNumberSchema,
    raftAppliedIndex: EtcdNumberSchema,
    dbSize: EtcdNumberSchema,
    dbSizeInUse: EtcdNumberSchema,
    dbSizeQuota: EtcdNumberSchema,
    errors: z.array(z.string()).default([]),
  }),
)

/** Returns the member ID if the error is a NOSPACE alarm. etcd 3.7 varies the spaces between the fields. */
const noSpaceAlarmMember = (error: string): readonly string[] =>
  [/^memberID:\s*([0-9]{1,20})\s+alarm:\s*NOSPACE\b/.exec(error)?.[1]].filter((id) => id !== undefined)

/** etcd leaves out the member ID if it can't tell which member has the wrong data. */
const corruptionOf = (errors: readonly string[]): Pick<EtcdStatus, 'corrupt'> => {
  const alarms = errors.filter((error) => /\balarm:\s*CORRUPT\b/.test(error))
  const ids = alarms.flatMap((alarm) => /^memberID:\s*([1-9][0-9]{0,19})\s/.exec(alarm)?.[1] ?? [])
  return alarms.length === 0 ? {} : { corrupt: ids.slice(0, MAX_ETCD_MEMBERS) }
}

/** Parses a /v3/maintenance/status response. Returns null if it is invalid or has a non-string ID. */
export const parseEtcdStatus = (text: string): EtcdStatus | null => {
  const read = parseJsonAs(StatusSchema, text)
  if (read === null) return null
  const { header, isLearner, leader, raftIndex, dbSize, dbSizeInUse, dbSizeQuota, errors } = read
  const full = errors.flatMap(noSpaceAlarmMember)
  return {
    id: header.member_id,
    learner: isLearner,
    leader: leader === '0' ? null : leader,
    raftIndex,
    appliedIndex: read.raftAppliedIndex,
    revision: header.revision,
    ...corruptionOf(errors),
    space: {
      used: dbSizeInUse,
      disk: dbSize,
      quota: dbSizeQuota === 0 ? null : dbSizeQuota,
      full: full.length === errors.length ? full : [],
    },
  }
}

/** An entry in etcd's member list. IDs are decimal strings, and `name` is empty until the member has started. */
export type EtcdListMember = NonNullable<EtcdFact['members']>[number]

/**
 * etcd's member list response. Fields have defaults, because etcd's gRPC gateway omits zero, false and empty
 * values.
 */
const MemberListSchema = z.lazy(() =>
  z.object({
    members: z.array(
      z.object({
        ID: EtcdIdSchema,
        name: z.string().default(''),
        peerURLs: z.array(z.string()).default([]),
        isLearner: z.boolean().default(false),
      }),
    ),
  }),
)

const MAX_TEXT_LENGTH = 300

/** Truncates an etcd member's name or URL, which the member chooses and which may be of any length. */
const truncate = (text: string): string => truncateText(text, MAX_TEXT_LENGTH)

/**
 * Parses a /v3/cluster/member/list response, sorted by name and ID. Returns null if it is invalid, has a
 * non-string ID, or has more members than a host report allows.
 */
export const parseEtcdMembers = (text: string): readonly EtcdListMember[] | null => {
  const read = parseJsonAs(MemberListSchema, text)
  if (read === null || read.members.length === 0 || read.members.length > MAX_ETCD_MEMBERS) return null
  const members = read.members.map(({ ID, name, peerURLs, isLearner }) => ({
    id: ID,
    name: truncate(name),
    peer: truncate(peerURLs[0] ?? ''),
    learner: isLearner,
  }))
  return members.toSorted((a, b) => compare(a.name, b.name) || compare(a.id, b.id))
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** The number of keys in etcd at a given revision. */
export type EtcdCount = { readonly count: number; readonly revision: number }

/**
 * The response to an etcd key count request. `count` defaults to 0, because etcd's gRPC gateway omits zero
 * values.
 */
const CountSchema = z.lazy(() =>
  z.object({ header: z.object({ revision: EtcdNumberSchema }), count: EtcdNumberSchema }),
)

/** Parses the response to a count-only /v3/kv/range request. Returns null if it is invalid. */
export const parseEtcdCount = (text: string): EtcdCount | null => {
  const read = parseJsonAs(CountSchema, text)
  return read === null ? null : { count: read.count, revision: read.header.revision }
}

/** etcd's range response. Fields have defaults, because etcd's gRPC gateway omits zero and empty values. */
const RangeSchema = z.lazy(() =>
  z.object({
    count: EtcdNumberSchema,
    kvs: z.array(z.object({ create_revision: EtcdIdSchema.transform(Number).pipe(z.int()) })).default([]),
  }),
)

/**
 * The number of keys in an etcd range, and the create revision of the first key returned (null if none was
 * returned).
 */
export type EtcdRange = { readonly count: number; readonly createRevision: number | null }

/** Parses a /v3/kv/range response. Returns null if it is invalid. */
export const parseEtcdRange = (text: string): EtcdRange | null => {
  const read = parseJsonAs(RangeSchema, text)
  return read === null ? null : { count: read.count, createRevision: read.kvs[0]?.create_revision ?? null }
}

/** One line of the /v3/maintenance/snapshot stream: a base64 chunk of the snapshot, or an error. */
type EtcdSnapshotStreamLine =
  | { readonly is: 'piece'; readonly base64: string }
  | { readonly is: 'refused'; readonly message: string }

const ChunkSchema = z.lazy(() => z.object({ result: z.object({ blob: z.string().default('') }) }))
const ErrorSchema = z.lazy(() => z.object({ error: z.object({ message: z.string() }) }))

/**
 * Parses one line of etcd's snapshot stream, without its newline. An unrecognized line is treated as an error
 * message.
 */
export const parseSnapshotLine = (line: string): EtcdSnapshotStreamLine => {
  const chunk = parseJsonAs(ChunkSchema, line)
  if (chunk !== null) return { is: 'piece', base64: chunk.result.blob }
  return { is: 'refused', message: etcdErrorMessage(parseJsonAs(ErrorSchema, line)?.error.message ?? line) }
}
