import * as z from 'zod'
import { EtcdIdSchema, MAX_ETCD_MEMBERS } from '../base/datastore.ts'
import { defineFact, defineFactWithView } from './define-fact.ts'
import type { DeepReadonly } from '../base/json.ts'

const memberListSchema = () =>
  z
    .array(
      z.strictObject({
        id: EtcdIdSchema,
        name: z.string().max(300).describe('empty until it was started'),
        peer: z.string().max(300).describe('the URL at which the other members reach it'),
        learner: z.boolean(),
      }),
    )
    .max(MAX_ETCD_MEMBERS)
    .readonly()

const EtcdFactSchema = z.lazy(() =>
  z.strictObject({
    id: EtcdIdSchema.describe('of this member'),
    member: z.enum(['learner', 'voter']),
    healthy: z.boolean().describe('what etcd itself says of its health'),
    leader: EtcdIdSchema.nullable().describe('null: this member knows of none'),
    raftIndex: z.int().min(0),
    members: memberListSchema()
      .nullable()
      .describe('as this member sees them; null: it does not say, as a learner never does'),
    corrupt: z
      .array(EtcdIdSchema)
      .max(MAX_ETCD_MEMBERS)
      .readonly()
      .optional()
      .describe(
        "the members that etcd's CORRUPT alarm names, which may be none; absent: there is no such alarm",
      ),
    space: z
      .strictObject({
        usedMb: z.int().min(0).describe('what its data take'),
        diskMb: z.int().min(0).describe('its file, with what is free inside it'),
        quotaMb: z.int().min(1).optional().describe('how large the file may become; absent: it does not say'),
        full: z.boolean().describe('no member takes new data, and nothing else is wrong'),
      })
      .optional()
      .describe('absent: its Drover agent does not tell'),
  }),
)
type ReportedEtcd = DeepReadonly<z.infer<typeof EtcdFactSchema>>
/** The status that a server reports for its own etcd member. */
export type EtcdFact = ReportedEtcd

/**
 * The state of a host's etcd member as planner rules see it. `unhealthy` is a voter that has no leader or
 * fails its health check. `full` still votes but accepts no new data.
 */
export type EtcdMember = 'none' | 'learner' | 'voter' | 'unhealthy' | 'full'

const toMemberState = (reported: ReportedEtcd): EtcdMember => {
  if (reported.member === 'learner') return 'learner'
  if (reported.leader === null) return 'unhealthy'
  if (reported.healthy) return 'voter'
  return reported.space?.full === true ? 'full' : 'unhealthy'
}

/** The host's etcd member, or null if there is none or it isn't responding yet. */
export const etcdFact = defineFactWithView({
  schema: EtcdFactSchema.nullable(),
  bare: null,
  view: (reported): EtcdMember => (reported === null ? 'none' : toMemberState(reported)),
})

const EtcdRecordSchema = z.lazy(() =>
  z.strictObject({
    incarnation: z.int().min(0),
    index: z
      .int()
      .min(0)
      .describe("how much of etcd's log the member had applied when it first gave this list"),
    id: EtcdIdSchema.describe('of this member'),
    members: memberListSchema(),
  }),
)
export type EtcdRecord = DeepReadonly<z.infer<typeof EtcdRecordSchema>>

/**
 * The last member list that the host's etcd has given, which it keeps on disk and reports while k3s is down.
 * Drover agents before 0.42.0 have none.
 */
export const etcdRecordFact = defineFactWithView({
  schema: z.lazy(() => EtcdRecordSchema.optional()),
  bare: undefined,
  view: (): undefined => undefined,
})

/** A member counts as voting even while etcd is out of space. */
export const isVotingMember = (member: EtcdMember): boolean => member === 'voter' || member === 'full'

/** Returns true if a member is voting according to its own report. */
export const isVotingByOwnReport = (reported: ReportedEtcd | null): boolean =>
  isVotingMember(etcdFact.view(reported))

/**
 * Set while the database of the host's etcd member has reached the quota that it was last started with. It
 * doesn't need etcd to respond, because a k3s with a full etcd exits soon after each start.
 */
export const etcdFullFact = defineFact({
  schema: z.lazy(() => z.strictObject({ sizeMb: z.int().min(0), quotaMb: z.int().min(1) }).nullable()),
  bare: null,
})

/**
 * The etcd members that this host can reach as peers, or null if its own member doesn't respond. This is for
 * display only. The planner ignores it, because etcd itself refuses new members until all voters have been
 * connected for a while.
 */
export const etcdPeersFact = defineFactWithView({
  schema: z.lazy(() => z.array(EtcdIdSchema).max(MAX_ETCD_MEMBERS).readonly().nullable()),
  bare: null,
  view: () => null,
})

/**
 * Set once `etcd.stop` has stopped the host's etcd member, to the cluster incarnation that is about to begin.
 * Absent if k3s may start again.
 */
export const etcdStoppedFact = defineFact({
  schema: z.lazy(() => z.int().min(2).optional()),
  bare: undefined,
})

/** Paths in k3s's `server` folder. */
export const OLD_DATASTORE_PATTERN = /^(?:before-etcd-\d{1,9}|db\.before-move|db\/state\.db\.migrated)$/
export const MAX_OLD_DATASTORES = 8
export const oldDatastoresSchema = () =>
  z.array(z.string().regex(OLD_DATASTORE_PATTERN)).max(MAX_OLD_DATASTORES)

/**
 * The data that a migration to etcd or a new address has left beside a server's etcd. Absent if there is
 * none.
 */
export const oldDatastoresFact = defineFactWithView({
  schema: z.lazy(() => oldDatastoresSchema().readonly().optional()),
  bare: undefined,
  view: (): undefined => undefined,
})

/** How many automatic snapshots and rollback copies a server keeps, and for how many days it keeps all. */
export const AUTO_SNAPSHOT_RETENTION = { keep: 3, days: 7 } as const
