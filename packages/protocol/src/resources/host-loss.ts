import * as z from 'zod'
import { LossSchema } from '../backups/status.ts'
import { ClusterNameSchema, TimeSchema } from '../base/ids.ts'
import { LostWorkloadSchema } from '../inspections/host-loss.ts'

export type LostWorkload = z.infer<typeof LostWorkloadSchema>

/** The connected host that is in the place of a disconnected member. */
export const OccupantSchema = z.strictObject({
  host: z.string(),
  isReinstalled: z
    .boolean()
    .describe("it is the member's machine after a reinstall; false: it only has its address"),
  isFree: z.boolean(),
})
export type Occupant = z.infer<typeof OccupantSchema>

export const OutageSchema = z
  .strictObject({
    error: z.string().nullable().describe('why no server could report on the workloads'),
    hosts: z.array(
      z.strictObject({
        host: z.string(),
        confirmed: z
          .boolean()
          .describe("its Node isn't Ready; false: the workloads are affected only if the host is down"),
        answers: z
          .literal(true)
          .optional()
          .describe('its Drover agent is disconnected, but its address answers'),
        occupant: OccupantSchema.optional(),
        workloads: z.array(LostWorkloadSchema).describe('the most serious first'),
        lines: z.array(z.string()).describe('the same as text'),
      }),
    ),
    omitted: z.int().min(0).describe("how many more workloads are affected, and aren't listed"),
  })
  .meta({ id: 'Outage' })
export type Outage = z.infer<typeof OutageSchema>

const HostWhatIfSchema = z.strictObject({
  host: z.string(),
  role: z.enum(['server', 'agent']),
  controlPlane: z.string().describe('what would happen to etcd, the API and kubeconfigs'),
  coordinator: z
    .enum(['stops', 'fails-over'])
    .nullable()
    .describe("null: the active coordinator doesn't run on this host"),
  workloads: z.array(LostWorkloadSchema).describe('the most serious first'),
  volumes: z
    .array(
      z.strictObject({
        name: z.string().describe('NAMESPACE/CLAIM, or a PersistentVolume whose claim was deleted'),
        kind: z.enum(['local', 'longhorn']).describe("longhorn: the host has the volume's last replica"),
        backupAt: TimeSchema.nullable().describe(
          'the backup of it that a restore would take now; null: there is none',
        ),
        backupOnlyHere: z
          .boolean()
          .describe("that backup wouldn't survive the loss; `loss` has the one that would"),
      }),
    )
    .describe('the data that no other host has'),
  loss: LossSchema.optional().describe('what would be lost of the objects and of each volume'),
  lines: z.array(z.string()).describe('the coordinator, workloads and volumes as text'),
})
export type HostWhatIf = z.infer<typeof HostWhatIfSchema>

export const WhatIfSchema = z
  .strictObject({
    cluster: ClusterNameSchema,
    error: z.string().nullable().describe('why no server could report; workloads and volumes are then empty'),
    hosts: z.array(HostWhatIfSchema),
    omitted: z.int().min(0).describe("how many more workloads and volumes are affected, and aren't listed"),
  })
  .meta({ id: 'WhatIf' })
export type WhatIf = z.infer<typeof WhatIfSchema>
