import * as z from 'zod'
import { ClusterNameSchema, TimeSchema } from '../base/ids.ts'

const mb = z.int().min(0)

const EtcdProblemSchema = z.strictObject({ message: z.string(), remedy: z.string() })
/** Why a defragmentation can't start or has failed, and the next step. */
export type EtcdProblem = z.infer<typeof EtcdProblemSchema>

const defragMember = z.strictObject({
  host: z.string(),
  state: z.enum(['pending', 'defragmented', 'skipped']).describe('skipped: there was too little to gain'),
  sizeBeforeMb: mb.nullable(),
  sizeAfterMb: mb.nullable(),
  quotaMb: mb.nullable(),
})
export type EtcdDefragMember = z.infer<typeof defragMember>

/** One defragmentation of a cluster's etcd members. */
export const EtcdDefragSchema = z
  .strictObject({
    id: z.string(),
    trigger: z
      .enum(['request', 'fragmented', 'near-quota', 'full'])
      .describe('request: a user started it; otherwise why it started automatically'),
    requestedBy: z.string(),
    state: z.enum(['running', 'done', 'failed']),
    startedAt: TimeSchema,
    endedAt: TimeSchema.nullable(),
    progress: z.string().nullable().describe('what it is doing or waiting for, while it runs'),
    members: z.array(defragMember).describe('the finished ones first, in the order of their turns'),
    wasFull: z.boolean().describe('etcd was refusing writes; once it is done, the NOSPACE alarm is cleared'),
    failure: EtcdProblemSchema.nullable(),
  })
  .meta({ id: 'EtcdDefrag' })
export type EtcdDefrag = z.infer<typeof EtcdDefragSchema>

const statusMember = z.strictObject({
  host: z.string(),
  id: z.string().nullable().describe("as decimal text; null: it isn't responding"),
  state: z
    .enum(['healthy', 'full', 'learner', 'unhealthy', 'restarting', 'down', 'unreachable'])
    .describe('full: it votes, but refuses writes; unreachable: its host has sent no recent report'),
  leader: z.boolean(),
  sizeMb: mb.nullable().describe('the size of its database, which is what counts against the quota'),
  usedMb: mb.nullable().describe('how much of that is in use, including history that is not yet compacted'),
  quotaMb: mb,
  diskFreeMb: mb.nullable().describe("on the file system of k3s's data"),
})

/** The space that a cluster's etcd members use, their alarms, and the last defragmentation. */
export const EtcdStatusSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    datastore: z.enum(['sqlite', 'etcd']).describe('with sqlite, there are no members'),
    members: z.array(statusMember),
    alarms: z.array(z.enum(['NOSPACE', 'CORRUPT'])),
    automaticDefrag: z.boolean(),
    refusal: EtcdProblemSchema.nullable().describe("why a defragmentation can't start now"),
    defrag: EtcdDefragSchema.nullable().describe('the running defragmentation, or the last one'),
  })
  .meta({ id: 'EtcdStatus' })
export type EtcdStatusResponse = z.infer<typeof EtcdStatusSchema>
