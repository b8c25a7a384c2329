import { shellLine } from '@drover/protocol'
import type { Command } from 'commander'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { printResult } from '../../output.ts'
import { checkHosts } from '../../up/check-hosts.ts'
import { enrolHosts, type EnrolledHost, withEnrolment } from '../../up/enrol-hosts.ts'
import { findCoordinator } from '../../up/login.ts'
import { addHostOptions, commandLineOf, type HostOptions } from '../../up/options.ts'
import { hostsJson, tunnelCommands, tunnelLines } from '../../up/report.ts'
import { type Session, withSession } from '../../up/session.ts'

const hostLine = ({ ssh, host, isNew, isUpdated }: EnrolledHost): string => {
  if (isNew) return `${ssh.label} is now the host ${host.name}.`
  const update = isUpdated ? ` It now runs the coordinator's Drover agent, ${host.agentVersion ?? ''}.` : ''
  return `${ssh.label} was already the host ${host.name}, and keeps its labels.${update}`
}

const nextLine = (hosts: readonly EnrolledHost[]): string => {
  if (hosts.every(({ host }) => host.cluster !== null))
    return 'To see the hosts and their versions: drover get hosts'
  const running = hosts.filter(({ ssh }) => ssh.facts.hasUnmanagedK3s).map(({ host }) => host.name)
  return running.length > 0
    ? `k3s is already running there. To adopt that cluster, name all its hosts: drover adopt NAME --from ${running.join(',')}`
    : 'Next: add the hosts to a spec, and run drover apply -f FILE'
}

const addHosts = async (session: Session, names: readonly string[], options: HostOptions) => {
  const checked = await checkHosts(session, names, options)
  const coordinator = await findCoordinator(session, checked)
  if (coordinator === null)
    throw new CliError(1, 'there is no coordinator to add the hosts to', {
      remedy: `Name the host that runs it with --coordinator HOST. To install one and create a cluster: ${shellLine(['drover', 'up', ...names])}`,
    })
  const { io } = coordinator
  const hosts = await withEnrolment(
    session,
    { io, hosts: checked.hosts, label: options.label },
    (enrolment) => enrolHosts(session, io, enrolment),
  )
  for (const line of [...hosts.map(hostLine), ...tunnelLines({ coordinator }), nextLine(hosts)])
    session.progress.print(line)
  return { coordinator: coordinator.url, hosts: hostsJson(hosts), tunnels: tunnelCommands({ coordinator }) }
}

const addHostNoun = (add: Command): Command =>
  add
    .description('enrol machines that you can reach with ssh')
    .addHelpText('after', '\nExample: drover add host root@10.0.0.14')
    .command('host')
    .aliases(['hosts', 'node', 'nodes'])

/** `drover add host HOST…` */
export const addHost: CliCommand = (add, io) => {
  const command = addHostNoun(add)
  command.description('install or update the Drover agent over ssh, without changing any cluster')
  addHostOptions(command, "host that runs the coordinator (default: your profile's)")
    .addHelpText('after', '\nExample: drover add host root@10.0.0.14 root@10.0.0.15 --label role=worker')
    .action(async (names: readonly string[], options: HostOptions) => {
      const commandLine = commandLineOf(command, ['add', 'host', ...names])
      await withSession(io, { options, commandLine }, async (session) => {
        printResult(io, await addHosts(session, names, options))
      })
    })
}
