import type { CoordinatorRecovery } from '@drover/protocol'
import { isYes } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { renderRecoveryReport } from '../render/resources/recovery.ts'
import { enrolOverSsh, replaceHost } from '../up/replace-host.ts'
import type { Session } from '../up/session.ts'

/** Lists the servers that are missing from clusters which work without them. */
const missingServersOf = async (
  io: Io,
  { lostClusters = [] }: CoordinatorRecovery,
): Promise<readonly string[]> =>
  (await io.client().call('cluster.list'))
    .filter(({ name }) => !lostClusters.some(({ cluster }) => cluster === name))
    .flatMap(({ members }) => members.filter(({ role, online }) => role === 'server' && !online))
    .map(({ host }) => host)

const agrees = async (io: Io, question: string): Promise<boolean> =>
  isYes(await io.ask(`\n${question} [y/N] `))

/**
 * Shows how the hosts differ from a restored backup, and offers to confirm it. With `yes`, it prints that
 * command instead, because it needs a person's judgement. Returns the report, or null if nothing is held.
 */
export const offerConfirmation = async (io: Io, yes: boolean): Promise<CoordinatorRecovery | null> => {
  const report = await io.client().call('recovery.read')
  if (!report.held) return null
  io.out(`\n${renderRecoveryReport(report)}`)
  if (!yes && (await agrees(io, 'Turn repair, catch-up, certificate renewal and pruning back on?')))
    await io.client().call('recovery.confirm', { body: { digest: report.digest } })
  else io.out('When you have checked this: drover recovery confirm\n')
  return report
}

/** Offers to confirm a recovery and to replace each dead server, or with `yes` prints those commands. */
export const finishRecovery = async (session: Session, io: Io, yes: boolean): Promise<void> => {
  const { print, pause } = session.progress
  pause()
  session.ifInterrupted('The coordinator is restored. To see what is left to do: drover recovery')
  const report = await offerConfirmation(io, yes)
  if (report === null) return
  for (const name of await missingServersOf(io, report))
    if (!yes && (await agrees(io, `Server ${name} is down. If it is permanently lost, replace it now?`)))
      await replaceHost(io, name, { enrol: (login) => enrolOverSsh(session, login, io) })
    else
      print(
        `${name} rejoins by itself if it comes back. If it is permanently lost: drover replace host ${name}`,
      )
}
