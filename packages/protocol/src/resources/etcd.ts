import * as z from 'zod'
import { TimeSchema } from '../base/ids.ts'

export const QuorumUnknownSchema = z
  .literal(true)
  .optional()
  .describe('too few servers have reported recently to tell whether there is a quorum')

const member = z.strictObject({
  id: z.string().describe('as decimal text, because it can be as large as 2^64'),
  name: z.string().describe('its name in etcd; empty until it has started'),
  host: z.string().nullable().describe('null: no server of the cluster has claimed it'),
  member: z.enum(['learner', 'voter']),
  leader: z.boolean(),
  healthy: z
    .boolean()
    .nullable()
    .describe(
      'as reported by its host; while the host is unreachable, true if a voter reaches the member, otherwise null',
    ),
  etcdIsVoter: z
    .boolean()
    .nullable()
    .describe(
      'the condition on its Node, which lags because k3s updates it every 15 s; null: no Node has it',
    ),
  peer: z.string().nullable().describe('the URL at which the other members reach it'),
  apart: z
    .array(z.string())
    .nullable()
    .describe("names of the other members that its host can't reach; null: not reported"),
  seenAt: TimeSchema.nullable().describe('when its host last reported it'),
})

/** A cluster's etcd members, and how many of them can fail. */
export const EtcdResponseSchema = z
  .strictObject({
    members: z.array(member),
    voters: z.int().describe('members that are voters'),
    healthy: z.int().describe('voters that are healthy and know a leader'),
    quorum: z.int().describe('how many must agree on every write'),
    tolerates: z.int().describe('how many more can be lost while the cluster still accepts writes'),
    unknown: QuorumUnknownSchema,
    heartbeatMs: z.int(),
    electionMs: z.int(),
  })
  .meta({ id: 'Etcd' })
export type EtcdResponse = z.infer<typeof EtcdResponseSchema>
