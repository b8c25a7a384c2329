import * as z from 'zod'
import { PlanBodySchema } from './cluster.ts'
import { FieldErrorSchema } from './problem.ts'

/** Body of POST …/spec-checks. */
export const SpecCheckBodySchema = PlanBodySchema.extend({ spec: z.string().max(1_000_000) })

export const SpecCheckSchema = z
  .strictObject({ faults: z.array(FieldErrorSchema).describe('empty: the spec is valid') })
  .meta({ id: 'SpecCheck' })

/** The k3s releases that a cluster can be upgraded to. */
export const UpgradeChoicesSchema = z
  .strictObject({
    versions: z
      .array(z.string())
      .describe('newer releases of the current and the next minor version, oldest first'),
    origin: z.enum(['release', 'cache', 'file']).describe("the spec's `k3s.origin`"),
    failure: z.string().nullable().describe("why the release channels couldn't be read"),
  })
  .meta({ id: 'UpgradeChoices' })
