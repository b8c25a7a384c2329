import type { ToAgentBody } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'
import { queryHost } from './query-host.ts'
import type { QueryDeps } from '../../fleet/context.ts'

/** Queries a host for the last log lines of a systemd unit, with a 10 s timeout. */
export const readUnitLogs = async (
  context: QueryDeps,
  { host, ...body }: { readonly host: HostRow } & Omit<ToAgentBody<'logs.read'>, 'id'>,
): Promise<string[]> => {
  const lines: string[] = []
  return queryHost(context, host, {
    t: 'logs.read',
    body,
    take: (part) => {
      lines.push(...part.lines)
      return part.end || lines.length > 1000 ? lines : null
    },
  })
}
