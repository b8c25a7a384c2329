import { type ClusterSpec, ClusterSpecSchema } from '@drover/protocol'
import type * as z from 'zod'

/**
 * Builds the spec of cluster `home`, with one server named `one` and agents selected by role=worker. `patch`
 * replaces top-level fields.
 */
export const buildSpec = (patch: Partial<z.input<typeof ClusterSpecSchema>> = {}): ClusterSpec =>
  ClusterSpecSchema.parse({
    cluster: 'home',
    k3s: { version: 'v1.36.2+k3s1' },
    servers: { names: ['one'] },
    agents: { select: { role: 'worker' } },
    network: { node: '10.0.0.0/24' },
    ...patch,
  })
