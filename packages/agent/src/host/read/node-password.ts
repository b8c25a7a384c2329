import { DROVER_LAYOUT, K3S_LAYOUT, type ReportedFacts } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

export const NODE_PASSWORD = absolutePath(K3S_LAYOUT.nodePassword)
/** The last node password that a server accepted from this host. */
export const NODE_PASSWORD_COPY = absolutePath(DROVER_LAYOUT.nodePassword)

/** Compares the node password with Drover's copy of it. */
export const readNodePassword = async (host: HostReader): Promise<ReportedFacts['nodePassword']> => {
  const [password, copy] = await Promise.all([
    host.files.text(NODE_PASSWORD),
    host.files.text(NODE_PASSWORD_COPY),
  ])
  if (copy === null || password === copy) return null
  return password === null ? 'missing' : 'changed'
}
