import * as z from 'zod'
import { HostIdSchema } from '../base/ids.ts'

const address = () => z.union([z.ipv4(), z.ipv6()])
const target = () => ({ host: HostIdSchema, ip: address(), port: z.int().min(1).max(65_535) })
const id = () => z.string().min(1).max(64)

/**
 * Tells a host to open new connections to these ports, `tries` times each. `from` is the source address, or
 * null to let routing choose it.
 */
export const ProbeRequestSchema = z.lazy(() =>
  z.strictObject({
    id: id(),
    from: address().nullable(),
    targets: z.array(z.strictObject(target())).min(1).max(256),
    tries: z.int().min(1).max(10),
  }),
)

/**
 * The results of testing ports by connecting to them. Both `open` and `refused` mean that the port was
 * reached.
 */
export const ProbeReportSchema = z.lazy(() =>
  z.strictObject({
    id: id(),
    results: z
      .array(
        z.strictObject({
          ...target(),
          outcome: z.enum(['open', 'refused', 'timeout', 'unreachable']).describe('the best of the tries'),
          connectUs: z
            .int()
            .min(0)
            .nullable()
            .describe('the shortest time until the answer in microseconds; null: none came'),
        }),
      )
      .max(256),
  }),
)
export type ProbeReport = z.infer<typeof ProbeReportSchema>
