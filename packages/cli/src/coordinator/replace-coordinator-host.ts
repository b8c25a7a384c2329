// `drover replace host` for the host that also ran the coordinator.
import { formatNameList, type HostResponse } from '@drover/protocol'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { enrolOverSsh, replaceHosts, type ReplaceOptions } from '../up/replace-host.ts'
import { tunnelLines } from '../up/report.ts'
import type { Session } from '../up/session.ts'
import type { RestoreOptions } from './restore-newest.ts'
import { recoverCoordinator } from './restore.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

const NOTICE_TIMEOUT_MS = 150_000
const IF_INTERRUPTED = 'The coordinator is restored, and an approved recovery goes on by itself.'

const countServers = (hosts: readonly HostResponse[]): number =>
  hosts.filter(({ role }) => role === 'server').length

const isLossNoticed = (hosts: readonly HostResponse[], names: readonly string[]): boolean => {
  const lost = hosts.filter(({ name }) => names.includes(name))
  if (lost.length < names.length || lost.some(({ online }) => online)) return true
  const others = hosts.filter((host) => !lost.includes(host) && host.cluster === lost[0]?.cluster)
  // Without a quorum, the Nodes aren't updated.
  const hasQuorum = countServers(others) > countServers(lost)
  const isNoticed = !hasQuorum || lost.every(({ node }) => ![null, 'ready'].includes(node))
  return isNoticed && others.every(({ online }) => online)
}

/** Waits until the other hosts have found the restored coordinator, and their cluster has noticed the loss. */
const awaitSurvivors = ({ progress }: Session, io: Io, names: readonly string[]): Promise<void> => {
  progress.stage(`Waiting until the other hosts report the loss of ${formatNameList(names)}`)
  return waitFor(io, {
    what: 'the other hosts',
    hasDisplay: true,
    poll: async () => (isLossNoticed(await io.client().call('host.list'), names) ? undefined : new Pending()),
    limitMs: NOTICE_TIMEOUT_MS,
    onTimeout: () => undefined,
  })
}

type Options = Omit<ReplaceOptions, 'enrol'> & Omit<RestoreOptions, 'advertise'> & Pick<Io, 'json'>

/** Restores the coordinator on another host, and then replaces the lost ones. */
export const replaceCoordinatorHost = async (
  session: Session,
  names: readonly string[],
  options: Options,
): Promise<void> => {
  const { progress } = session
  progress.print("The coordinator doesn't answer, so it is brought back first.")
  // Without a successor, the host may only have a stopped coordinator, which is then started.
  const lost = options.with.length > 0 ? names : []
  const { coordinator, host } = await recoverCoordinator(session, [], { ...options, lost, advertise: [] })
  const { io, url } = coordinator
  progress.print(`The coordinator is running on ${host.label}, and your profile uses it at ${url}.`)
  for (const line of tunnelLines({ coordinator })) progress.print(line)
  session.ifInterrupted(IF_INTERRUPTED)
  await awaitSurvivors(session, io, names)
  progress.pause()
  await replaceHosts(overrideIo(io, { json: options.json }), names, {
    ...options,
    wait: true,
    enrol: async (login) => {
      const name = await enrolOverSsh(session, login, io)
      session.ifInterrupted(IF_INTERRUPTED)
      return name
    },
  })
}
