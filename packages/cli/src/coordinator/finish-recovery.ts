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

/**
 * Shows how the hosts differ from a restored backup, and offers to confirm it and to replace each dead
 * server. Without a terminal, or with `yes`, it prints those commands instead: both need a person's
 * judgement.
 */
export const finishRecovery = async (session: Session, io: Io, yes: boolean): Promise<void> => {
  const { print, pause } = session.progress
  const report = await io.client().call('recovery.read')
  if (!report.held) return
  const agrees = async (question: string): Promise<boolean> =>
    !yes && isYes(await io.ask(`\n${question} [y/N] `))
  pause()
  session.ifInterrupted('The coordinator is restored. To see what is left to do: drover recovery')
  io.out(`\n${renderRecoveryReport(report)}`)
  if (await agrees('Turn repair, catch-up, certificate renewal and pruning back on?'))
    await io.client().call('recovery.confirm', { body: { digest: report.digest } })
  else print('When you have checked this: drover recovery confirm')
  for (const name of await missingServersOf(io, report))
    if (await agrees(`Server ${name} is down. If it is permanently lost, replace it now?`))
      await replaceHost(io, name, { enrol: (login) => enrolOverSsh(session, login, io) })
    else
      print(
        `${name} rejoins by itself if it comes back. If it is permanently lost: drover replace host ${name}`,
      )
}
