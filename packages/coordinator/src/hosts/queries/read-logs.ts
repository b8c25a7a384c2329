import type { ToAgentBody } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import { queryHost } from './query-host.ts'

/** Queries a host for the last log lines of a systemd unit, with a 10 s timeout. */
export const readUnitLogs = async (
  context: Pick<Context, 'questions' | 'hub'>,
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
