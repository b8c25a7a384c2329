import { formatNameList } from '@drover/protocol'
import type { OffDeclaration } from '@drover/protocol/maintenance'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { isYes } from '../../input/confirm.ts'
import type { Io } from '../../io.ts'
import { resolveTargets } from '../../maintenance/targets.ts'
import { printResult } from '../../output.ts'
import { freedLines } from '../../render/resources/freed.ts'
import { sanitizeLine, sanitizeLines } from '../../sanitize-text.ts'
import { YES_OPTION } from '../../input/shared-options.ts'
import { Pending, waitFor } from '../../client/wait-for.ts'

type Flags = { readonly yes?: boolean; readonly dryRun?: boolean; readonly undo?: boolean }

/**
 * Polls until the declaration has finished, and throws if it failed. No timeout is needed, because the
 * coordinator ends every order at its deadline.
 */
const awaitOutcome = async (io: Io, started: OffDeclaration): Promise<OffDeclaration> => {
  const params = { name: started.host, id: started.id ?? '' }
  const poll = async (): Promise<OffDeclaration | Pending> => {
    const current = await io.client().call('maintenance.read-declare-off', { params })
    printResult(io, { declaration: current })
    return current.state === 'running' ? new Pending() : current
  }
  printResult(io, { declaration: started })
  const declaration =
    started.state === 'running' ? await waitFor(io, { what: `the pods of ${started.host}`, poll }) : started
  const { state, message, remedy } = declaration
  if (state === 'failed') throw new CliError(1, sanitizeLine(message ?? ''), { remedy: remedy ?? '' })
  return declaration
}

const undo = async (io: Io, name: string): Promise<void> => {
  const started = await io.client().call('maintenance.undo-declare-off', { params: { name } })
  const { state } = await awaitOutcome(io, started)
  io.out(state === 'undone' ? `${name} is no longer declared off.\n` : `${name} isn't declared off.\n`)
}

const warningLines = ({ host, probedFrom = [] }: OffDeclaration): readonly string[] => [
  `${host} doesn't answer the coordinator, Kubernetes or ${formatNameList(probedFrom)}.`,
  "Silence doesn't prove that it is off: it may be running behind a broken network.",
  'If it is, each of its StatefulSet pods will run twice, which can corrupt their data.',
  'Check its power or its console first.',
]

const reportFreed = (io: Io, { host, freed }: OffDeclaration): void => {
  const lines = freed === null ? [] : freedLines(freed)
  io.out(sanitizeLines([`${host} is declared off:`, ...lines, `Drover undoes this when ${host} is back.`]))
  if (freed === null) return
  const keepsVolumes = freed.pods.some(({ state }) => state === 'tolerates')
  const isAttached = !keepsVolumes && freed.volumes.some(({ isDetached }) => !isDetached)
  if (isAttached || freed.pods.some(({ state }) => state === 'remains'))
    throw new CliError(1, `Kubernetes hasn't freed everything on ${host} yet`, {
      remedy: `A finalizer or a storage driver may hold it up. To wait again: drover declare-off ${host}`,
    })
}

const declare = async (io: Io, name: string, { yes, dryRun }: Flags): Promise<void> => {
  const request = (isDryRun: boolean): Promise<OffDeclaration> =>
    io.client().call('maintenance.declare-off', { params: { name }, body: { dryRun: isDryRun } })
  const checked = await request(true)
  printResult(io, { declaration: checked })
  io.out(sanitizeLines(warningLines(checked)))
  if (dryRun === true) return
  if (yes !== true && !isYes(await io.ask(`\nIs ${name} off? [y/N] `)))
    throw new CliError(3, 'nothing was changed', {
      remedy: 'To declare it off without this question, add --yes.',
    })
  const started = await request(false)
  io.out(`\nFreeing the pods and volumes of ${name}, which takes about a minute.\n`)
  reportFreed(io, await awaitOutcome(io, started))
}

/** `drover declare-off HOST` */
export const declareOff: CliCommand = (command, io) => {
  command
    .description('declare that a silent host is off, so that its StatefulSet pods and volumes can move')
    .argument('<host>', 'a host that you know is off')
    .option('--dry-run', 'only check that the host is unreachable')
    .option('--undo', "withdraw the declaration without waiting for the host's return")
    .option(...YES_OPTION)
    .addHelpText('after', '\nExample: drover declare-off node-3\nDrover undoes it when the host is back.')
    .action(async (name: string, flags: Flags) => {
      if (flags.undo === true && flags.dryRun === true)
        throw new CliError(2, '--undo has no dry run', {
          remedy: 'To see which hosts are declared off: drover status',
        })
      // This suggests similar names for a host that doesn't exist.
      await resolveTargets(io, 'declare-off', ['host', name])
      await (flags.undo === true ? undo(io, name) : declare(io, name, flags))
    })
}
