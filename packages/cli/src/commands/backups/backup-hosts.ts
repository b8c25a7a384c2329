import type { BackupHosts } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { nameArgument } from '../../input/arguments.ts'
import { renderTable } from '../../render/text/columns.ts'
import { formatAge } from '../../render/text/units.ts'
import { printResult } from '../../output.ts'
import { joinLines } from '../../sanitize-text.ts'

type Options = {
  readonly only?: readonly string[]
  readonly exclude?: readonly string[]
  readonly budget?: number | 'default'
  readonly reset?: true
}

const UNITS: Readonly<Record<string, number>> = {
  m: 1e6,
  g: 1e9,
  t: 1e12,
  mi: 2 ** 20,
  gi: 2 ** 30,
  ti: 2 ** 40,
}

const parseBudget = (text: string): number | 'default' => {
  if (text === 'default') return text
  const [, number = '', unit = ''] = /^(\d{1,4}(?:\.\d+)?) ?([mgt]i?)b?$/.exec(text.toLowerCase()) ?? []
  const bytes = Math.round(Number(number) * (UNITS[unit] ?? 0))
  if (bytes >= 1e6 && Number.isSafeInteger(bytes)) return bytes
  throw new CliError(2, `${JSON.stringify(text.slice(0, 40))} isn't a budget: use 500MB, 20GB or default`)
}

const parseNames = (text: string): readonly string[] =>
  text.split(',').map((name) => nameArgument(name.trim()))

const renderHosts = ({ hosts }: BackupHosts, now: number): string =>
  hosts.length === 0
    ? 'No host stores copies of backups.\n'
    : renderTable(
        ['HOST', 'STORES', 'COPIES', 'SIZE', 'RELEASE', 'CHECKED'],
        hosts.map((host) => [
          host.name,
          [...(host.storesCoordinator ? ['(coordinator)'] : []), ...host.clusters].join(', ') || '-',
          String(host.copies),
          formatSize(host.usedBytes),
          host.hasRelease ? 'yes' : 'no',
          formatAge(now, host.checkedAt),
        ]),
      )

const renderSettings = ({ only, exclude, budgetBytes }: BackupHosts): string =>
  joinLines([
    ...(only.length === 0 ? [] : [`Only: ${only.join(', ')}`]),
    ...(exclude.length === 0 ? [] : [`Excluded: ${exclude.join(', ')}`]),
    `Budget per host: ${budgetBytes === null ? '10 % of its disk, at most 5 GB' : formatSize(budgetBytes)}`,
  ])

const renderProblems = ({ hosts, missing }: BackupHosts): string =>
  joinLines([
    ...hosts
      .flatMap(({ error }) => error ?? [])
      .filter((error) => missing.every(({ reason }) => reason !== error)),
    ...missing.map(
      ({ cluster, reason }) => `No host has the newest backup of ${cluster ?? 'the coordinator'}: ${reason}`,
    ),
  ])

const changesOf = ({ only, exclude, budget, reset }: Options) => ({
  ...(reset === true ? { only: [], exclude: [], budgetBytes: null } : {}),
  ...(only === undefined ? {} : { only }),
  ...(exclude === undefined ? {} : { exclude }),
  ...(budget === undefined ? {} : { budgetBytes: budget === 'default' ? null : budget }),
})

/** `drover backup hosts [--only HOSTS] [--exclude HOSTS] [--budget SIZE] [--reset]`, for the `backup` group. */
export const backupHosts: CliCommand = (command, io) => {
  command
    .description('show or choose the hosts that store copies of backups')
    .option('--only <hosts>', 'use only these hosts, for all backups; replaces the list', parseNames)
    .option('--exclude <hosts>', 'never use these hosts; replaces the list', parseNames)
    .option('--budget <size>', 'disk space for copies on each host, such as 20GB, or default', parseBudget)
    .option('--reset', 'return to the defaults')
    .addHelpText('after', '\nExample: drover backup hosts --exclude node-2,node-3 --budget 20GB')
    .action(async (options: Options) => {
      const body = changesOf(options)
      const isChange = Object.keys(body).length > 0
      const view = await (isChange
        ? io.client().call('backup-host.set', { body })
        : io.client().call('backup-host.list'))
      printResult(
        io,
        view,
        isChange
          ? `${renderSettings(view)}Copies move in the background. To see where they are: drover backup hosts\n`
          : `${renderHosts(view, io.now())}\n${renderSettings(view)}${renderProblems(view)}`,
      )
    })
}
