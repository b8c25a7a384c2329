import * as z from 'zod'
import { HostIdSchema } from '../ids.ts'
import { defineRequest } from './request.ts'

const votersSchema = () =>
  z.array(HostIdSchema).describe('the servers that were up when it was planned, and must be for each step')

const evictsSchema = () => z.boolean().describe('whether its pods are evicted')

/** A request to reboot hosts. Each is done as soon as it reports another boot, so none reboots twice. */
export const rebootRequest = defineRequest({
  kind: 'reboot',
  needsApproval: true,
  params: () =>
    z.strictObject({
      hosts: z.array(
        z.strictObject({
          id: HostIdSchema,
          boot: z.string().describe('its boot when the reboot was planned'),
          evicts: evictsSchema(),
        }),
      ),
      voters: votersSchema(),
      timeoutMinutes: z.int().min(1),
      inWindow: z.literal(true).optional().describe("only in the spec's upgrade window"),
    }),
})

/** A request to drain hosts and leave their Nodes cordoned. */
export const drainRequest = defineRequest({
  kind: 'drain',
  needsApproval: true,
  params: () =>
    z.strictObject({
      hosts: z.array(z.strictObject({ id: HostIdSchema, evicts: evictsSchema() })),
      voters: votersSchema(),
    }),
})

/** A request to uncordon hosts' Nodes, whoever cordoned them. */
export const uncordonRequest = defineRequest({
  kind: 'uncordon',
  needsApproval: true,
  params: () => z.strictObject({ hosts: z.array(z.strictObject({ id: HostIdSchema })) }),
})
