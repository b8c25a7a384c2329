import * as z from 'zod'
import { OrderIdSchema } from '../base/ids.ts'
import { freedSchema } from './freed.ts'

/** Body of POST /hosts/NAME/declare-off. */
export const DeclareOffBodySchema = z.strictObject({
  dryRun: z.boolean().optional().describe('only check that the host is unreachable'),
})

/** A declaration that a host is off, or its withdrawal. */
export const OffDeclarationSchema = z
  .strictObject({
    id: OrderIdSchema.nullable().describe('null for a dry run'),
    host: z.string(),
    cluster: z.string(),
    state: z
      .enum(['planned', 'running', 'off', 'undone', 'not-off', 'failed'])
      .describe('planned: the result of a dry run; not-off: there was no declaration to undo'),
    probedFrom: z.array(z.string()).optional().describe("in a dry run, the hosts that can't reach it"),
    freed: freedSchema().nullable().describe('set in the state off'),
    message: z.string().nullable().describe('why it failed'),
    remedy: z.string().nullable(),
  })
  .meta({ id: 'OffDeclaration' })
export type OffDeclaration = z.infer<typeof OffDeclarationSchema>
