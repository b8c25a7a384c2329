// `drover replace host` for the host that also ran the coordinator.
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { enrolOverSsh, replaceHost, type ReplaceOptions } from '../up/replace-host.ts'
import { tunnelLines } from '../up/report.ts'
import type { Session } from '../up/session.ts'
import { offerConfirmation } from './finish-recovery.ts'
import type { RestoreOptions } from './restore-newest.ts'
import { recoverCoordinator } from './restore.ts'

const NOTICE_TIMEOUT_MS = 150_000

/** Waits until the other hosts have found the restored coordinator, and their cluster has noticed the loss. */
const awaitSurvivors = async ({ progress }: Session, io: Io, name: string): Promise<void> => {
  progress.stage(`Waiting until the other hosts report that ${name} is down`)
  for (const deadline = io.now() + NOTICE_TIMEOUT_MS; io.now() < deadline; await io.sleep(1000)) {
    const hosts = await io.client().call('host.list')
    const lost = hosts.find((host) => host.name === name)
    if (lost === undefined || lost.online) return
    const others = hosts.filter((host) => host !== lost && host.cluster === lost.cluster)
    const isNoticed = ![null, 'ready'].includes(lost.node) || others.every(({ role }) => role !== 'server')
    if (isNoticed && others.every(({ online }) => online)) return
  }
}

type Options = Omit<ReplaceOptions, 'enrol'> & Omit<RestoreOptions, 'advertise'> & Pick<Io, 'json'>

/** Restores the coordinator on another host, and then replaces the lost one. */
export const replaceCoordinatorHost = async (
  session: Session,
  name: string,
  options: Options,
): Promise<void> => {
  const { progress } = session
  progress.print("The coordinator doesn't answer, so it is brought back first.")
  const { coordinator, host } = await recoverCoordinator(session, [], { ...options, advertise: [] })
  const { io, url } = coordinator
  progress.print(`The coordinator is running on ${host.label}, and your profile uses it at ${url}.`)
  for (const line of tunnelLines({ coordinator })) progress.print(line)
  session.ifInterrupted('The coordinator is restored, and an approved run goes on by itself.')
  await awaitSurvivors(session, io, name)
  progress.pause()
  await replaceHost(overrideIo(io, { json: options.json }), name, {
    ...options,
    wait: true,
    enrol: (login) => enrolOverSsh(session, login, io),
  })
  await offerConfirmation(io, options.yes === true)
}
