import { MAX_ETCD_MEMBERS } from '@drover/protocol'
import * as z from 'zod'
import { EtcdIdSchema, EtcdNumberSchema } from './gateway.ts'
import { parseJsonAs } from '../json.ts'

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
    dbSize: EtcdNumberSchema,
    dbSizeInUse: EtcdNumberSchema,
    dbSizeQuota: EtcdNumberSchema,
    errors: z.array(z.string()).default([]),
  }),
)

/** Returns the member ID if the error is a NOSPACE alarm. */
const noSpaceAlarmMember = (error: string): readonly string[] =>
  [/^memberID:([0-9]{1,20}) alarm:NOSPACE\b/.exec(error)?.[1]].filter((id) => id !== undefined)

/** etcd leaves out the member ID if it can't tell which member has the wrong data. */
const corruptionOf = (errors: readonly string[]): Pick<EtcdStatus, 'corrupt'> => {
  const alarms = errors.filter((error) => /\balarm:CORRUPT\b/.test(error))
  const ids = alarms.flatMap((alarm) => /^memberID:([1-9][0-9]{0,19}) /.exec(alarm)?.[1] ?? [])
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
