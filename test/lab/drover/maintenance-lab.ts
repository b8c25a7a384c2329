import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import type { Host } from '../host.ts'

/** Returns how many boots the host's Drover agent has seen. It works while the host is down, too. */
export const readBootCount = ({ root }: Host): number =>
  z
    .object({ count: z.int() })
    .parse(JSON.parse(readFileSync(join(root, '/var/lib/drover/boot.json'), 'utf8'))).count

const NodesSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ unschedulable: z.boolean().default(false) }).prefault({}),
    }),
  ),
})

export const readCordonedNodes = async (server: Host): Promise<readonly string[]> =>
  NodesSchema.parse(JSON.parse(await server.must('k3s kubectl get nodes -o json'))).items.flatMap(
    ({ metadata, spec }) => (spec.unschedulable ? [metadata.name] : []),
  )
