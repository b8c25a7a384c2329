import * as z from 'zod'
import { ROTATABLE_CREDENTIALS } from '../rotation.ts'
import { defineRequest } from './request.ts'

/** A request to rotate a cluster's certificates, tokens or keys. */
export const rotateRequest = defineRequest({
  kind: 'rotate',
  needsApproval: true,
  params: () =>
    z.strictObject({
      what: z.enum(ROTATABLE_CREDENTIALS),
      revision: z.int().min(1).describe('the how many-eth of its kind in this cluster'),
      inWindow: z
        .literal(true)
        .optional()
        .describe('only in the window of upgrades that the spec has; absent: right away'),
    }),
})
