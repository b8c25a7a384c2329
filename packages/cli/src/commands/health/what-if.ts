import { formatNameList, type WhatIf } from '@drover/protocol/summary'
import { CliError, nullIfNotFound } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument, outputOption } from '../../input/arguments.ts'
import type { Io } from '../../io.ts'
import { printResult } from '../../output.ts'
import { fetchClusters } from '../../queries/resources.ts'
import { renderLines } from '../../render/text/wrap-line.ts'

type WhatIfTarget = { readonly cluster: string; readonly host?: string }

const onlyCluster = async (io: Io): Promise<WhatIfTarget> => {
  const names = (await fetchClusters(io, undefined)).map(({ name }) => name)
  const [cluster] = names
  if (cluster === undefined) throw new CliError(1, 'there is no cluster yet')
  if (names.length === 1) return { cluster }
  throw new CliError(2, `there are several clusters: ${formatNameList(names)}`, {
    remedy: `Name a cluster or a host: drover what-if ${cluster}`,
  })
}

/** A cluster wins over a host of the same name, and its report includes its hosts. */
const resolveName = async (io: Io, name: string): Promise<WhatIfTarget> => {
  const params = { name }
  if ((await io.client().call('cluster.read', { params }).catch(nullIfNotFound)) !== null)
    return { cluster: name }
  const host = await io.client().call('host.read', { params }).catch(nullIfNotFound)
  if (host === null)
    throw new CliError(1, `there is no cluster or host called ${name}`, {
      remedy: 'To list both: drover get hosts',
    })
  if (host.cluster === null) throw new CliError(1, `${name} is in no cluster, so no workload depends on it`)
  return { cluster: host.cluster, host: name }
}

const renderWhatIf = (io: Io, report: WhatIf): string => {
  const isOneHost = report.hosts.length === 1
  const sections = report.hosts.map((host) => [
    `If ${host.host} died, ${host.controlPlane}.`,
    ...host.lines.map((line) => `  ${line}`),
  ])
  const hint = isOneHost ? '' : ' To see those of one host: drover what-if HOST'
  const rest =
    report.omitted === 0
      ? []
      : [[`${String(report.omitted)} more workloads and volumes aren't listed.${hint}`]]
  return [...sections, ...rest].map((lines) => renderLines(lines, io.columns)).join('\n')
}

const HELP = `
Exits with 1 if no server can report on the workloads, after showing the effect on the control plane.

Example: drover what-if home
         drover what-if node-2 -o json`

/** `drover what-if [CLUSTER|HOST]` */
export const whatIf: CliCommand = (command, io) => {
  command
    .description('show what would stop if a host died, and which data only it has; changes nothing')
    .argument(
      '[host-or-cluster]',
      'a host, or a cluster for each of its hosts (default: the only cluster)',
      nameArgument,
    )
    .addOption(outputOption())
    .addHelpText('after', HELP)
    .action(async (name: string | undefined) => {
      const { cluster, ...query } = await (name === undefined ? onlyCluster(io) : resolveName(io, name))
      const report = await io.client().call('what-if.read', { params: { name: cluster }, query })
      printResult(io, report, renderWhatIf(io, report))
      if (report.error !== null)
        throw new CliError(1, `the workloads and volumes of ${cluster} can't be checked: ${report.error}`)
    })
}
