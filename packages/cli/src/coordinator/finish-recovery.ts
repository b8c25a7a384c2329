import type { CoordinatorRecovery } from '@drover/protocol'
import { offerToEndHold } from '../actions/recovery-consent.ts'
import { isYes } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { enrolOverSsh, replaceHosts } from '../up/replace-host.ts'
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

/** Offers to confirm a recovery and to replace each dead server, or with `yes` prints those commands. */
export const finishRecovery = async (session: Session, io: Io, yes: boolean): Promise<void> => {
  const { print, pause } = session.progress
  pause()
  session.ifInterrupted('The coordinator is restored. To see what is left to do: drover recovery')
  const report = await io.client().call('recovery.read')
  if (!report.held) return
  await offerToEndHold(io, { yes })
  for (const name of await missingServersOf(io, report))
    if (!yes && (await agrees(io, `Server ${name} is down. If it is permanently lost, replace it now?`)))
      await replaceHosts(io, [name], { with: [], enrol: (login) => enrolOverSsh(session, login, io) })
    else
      print(
        `${name} rejoins by itself if it comes back. If it is permanently lost: drover replace host ${name}`,
      )
}
