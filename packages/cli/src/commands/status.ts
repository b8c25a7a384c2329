import { Option } from 'commander'
import type { Cluster, RouteAnswer } from '@drover/protocol'
import { cleanLine, cleanText } from '../clean-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { warnOfEnd } from '../own-access.ts'
import { answerOf, readLive } from '../read-live.ts'
import { readRunOf } from '../read-run.ts'
import { inColumns } from '../render/columns.ts'
import { findingRows } from '../render/finding.ts'
import { jsonText } from '../render/machine.ts'
import type { Sight } from '../render/picture.ts'
import { statusText } from '../render/status.ts'
import { wrapLines } from '../render/wrap-line.ts'
import { watch } from '../watch.ts'
import { nameArgument } from './describe.ts'

const clustersOf = async (io: Io, name: string | undefined): Promise<Cluster[]> =>
  name === undefined
    ? io.client().call('cluster.list')
    : [await io.client().call('cluster.read', { params: { name } })]

const look = async (io: Io, name: string | undefined): Promise<readonly Sight[]> =>
  Promise.all(
    (await clustersOf(io, name)).map(async (cluster) => ({
      cluster,
      run: await readRunOf(io.client(), cluster),
    })),
  )

const textOf = async (io: Io, name: string | undefined): Promise<string> => {
  const sights = await look(io, name)
  if (sights.length === 0)
    return 'No clusters yet. Describe one in a spec and apply it: drover apply -f cluster.yaml\n'
  const live = await readLive(io)
  return [
    ...(live === null
      ? []
      : [`${wrapLines([cleanLine(answerOf(live, name).sentence)], io.columns).join('\n')}\n`]),
    ...sights.map(({ cluster, run }) => statusText(cluster, run, { now: io.now(), columns: io.columns })),
  ].join('\n')
}

/** Fetches the clusters and adds the health summary to each. */
const answered = async (io: Io, name: string | undefined): Promise<readonly object[]> => {
  const [clusters, live] = [await clustersOf(io, name), await readLive(io)]
  return clusters.map((cluster) => ({ ...cluster, ...(live && { answer: answerOf(live, cluster.name) }) }))
}

type Findings = RouteAnswer<'finding.list'>

/**
 * Fetches the findings that belong to no cluster. Returns none if the coordinator is too old or the token is
 * scoped to one cluster.
 */
const findHere = async (io: Io): Promise<Findings> =>
  io
    .client()
    .call('finding.list')
    .catch((error: unknown) => {
      if (error instanceof CliError) return []
      throw error
    })

const hereText = (findings: Findings, columns: number): string =>
  findings.length === 0 ? '' : `\n${cleanText(inColumns(findingRows(findings), columns).join('\n'))}\n`

/** `drover status [CLUSTER] [--watch]` */
export const status: CliCommand = (program, io) => {
  program
    .command('status')
    .description('show how clusters are, what is running, and what is waiting for what')
    .argument('[cluster]', 'only this cluster', nameArgument)
    .option(
      '--watch',
      'keep watching until you press Ctrl-C: a live view on a terminal, a line for each change in a pipe',
    )
    .addOption(
      new Option(
        '-o, --output <form>',
        'output format; json with --watch prints one document for each change',
      )
        .choices(['text', 'json'])
        .default('text'),
    )
    .addHelpText(
      'after',
      "\n--watch doesn't stop when the run ends; drover apply --wait does, with the result as its exit code.",
    )
    .action(async (name: string | undefined, options: { watch?: boolean; output: string }) => {
      if (options.watch === true)
        return watch(io, { cluster: name, look: () => look(io, name), output: options.output })
      if (options.output === 'json') {
        io.out(jsonText(await answered(io, name)))
        return warnOfEnd(io)
      }
      const here = name === undefined ? await findHere(io) : []
      io.out(`${await textOf(io, name)}${hereText(here, io.columns)}`)
      await warnOfEnd(
        io,
        here.map(({ said }) => said.args['id']),
      )
    })
}
