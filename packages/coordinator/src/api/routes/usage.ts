import { readUsage } from '../../hosts/queries/read-usage.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { Handlers } from '../types.ts'
import { namesIn } from '../responses/list-page.ts'
import { requireHost } from '../../fleet/state/host-name.ts'

export const usageHandlers: Handlers<'usage'> = {
  'usage.list': async (context, { query, principal }) => {
    const wanted = [query.cluster ?? null, principal.cluster].filter((name) => name !== null)
    const names = namesIn(query)
    if (query.host !== undefined && principal.cluster === null) requireHost(context.state, query.host)
    const hosts = [...context.state.hosts.values()]
      .filter(({ name }) => (query.host ?? name) === name)
      .map((row) => ({ row, cluster: clusterOfHost(context.state, row.id)?.name ?? null }))
      .filter(({ cluster }) => wanted.every((name) => name === cluster))
      .filter(({ row, cluster }) => names?.some((name) => name === row.name || name === cluster) ?? true)
    const usages = await readUsage(
      context,
      hosts.map(({ row }) => row),
    )
    return hosts.map(({ row, cluster }, at) => ({ host: row.name, cluster, usage: usages[at] ?? null }))
  },
}
