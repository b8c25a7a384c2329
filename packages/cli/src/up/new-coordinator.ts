import { existsSync } from 'node:fs'
import { CliError } from '../cli-error.ts'
import type { SshHost } from './check-hosts.ts'
import { chooseAddresses, ipOf } from './choose-addresses.ts'
import { closeUnusedPort, openCoordinatorPort } from './coordinator-port.ts'
import { foreignHostProblem } from './enrol-hosts.ts'
import type { HostFirewall, HostNetworks } from './host-network.ts'
import { findRelease, installCoordinator, type Release, releaseProblems } from './install-coordinator.ts'
import { type Coordinator, type CoordinatorPlace, logIn } from './login.ts'
import { nodeAddressOf } from './node-network.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import { COORDINATOR_PORT, type UpOptions } from './options.ts'
import { type Session, throwProblems } from './session.ts'

/** A coordinator that can be installed. `release` is null if only its initialisation is missing. */
export type NewCoordinator = CoordinatorPlace & {
  readonly release: Release | null
  /** Empty until the port is open in `firewalls`, because only then can the addresses be tested. */
  readonly advertise: readonly string[]
  /** The host's own firewalls, in which the port has to be opened. */
  readonly firewalls: readonly HostFirewall[]
}

export const portOf = ([url]: readonly string[]): number =>
  url === undefined ? COORDINATOR_PORT : addressOf(url).port

const withAddresses = async (
  session: Session,
  planned: NewCoordinator,
  { hosts, given }: { readonly hosts: readonly SshHost[]; readonly given: readonly string[] },
): Promise<NewCoordinator> => {
  const { host } = planned
  session.progress.stage(`Checking that the hosts can reach ${host.label}`)
  const { advertise, fromHere } = await chooseAddresses(session, { host, hosts }, given)
  return { ...planned, advertise, urls: fromHere === null ? [] : [fromHere] }
}

/**
 * With `--network` and without `--advertise`, advertises the coordinator's address on that network, if it has
 * one.
 */
export const withAdvertiseOnNetwork = (options: UpOptions, { host, networks }: Machines): UpOptions => {
  const own = networks.get(host)
  if (options.network === undefined || options.advertise.length > 0 || own === undefined) return options
  const address = nodeAddressOf([host, own], options.network)
  return address === undefined
    ? options
    : { ...options, advertise: [urlOf(ipOf(address.cidr), COORDINATOR_PORT)] }
}

export type Machines = {
  readonly host: SshHost
  readonly hosts: readonly SshHost[]
  readonly networks: HostNetworks
}

/** Checks that the coordinator can be installed on `host` and that all hosts can reach it. Changes nothing. */
export const checkNewCoordinator = async (
  session: Session,
  { host, hosts, networks }: Machines,
  { advertise: given, recoveryKeyFile, firewall }: UpOptions,
): Promise<NewCoordinator> => {
  if (recoveryKeyFile !== undefined && existsSync(recoveryKeyFile))
    throw new CliError(2, `${recoveryKeyFile} already exists, and may hold another recovery key`, {
      remedy: 'No host was changed. Name a new file with --recovery-key-file.',
    })
  const { hasCoordinator, coordinatorConfig: kept } = host.facts
  const release = hasCoordinator ? null : findRelease()
  throwProblems(session, [
    ...(release === null ? [] : releaseProblems(release, host, hosts)),
    // Hosts may still belong to the coordinator whose data was kept.
    ...hosts.filter(({ facts }) => kept === null && facts.hostId !== null).map(foreignHostProblem),
  ])
  const firewalls = firewall ? (networks.get(host)?.firewalls ?? []) : []
  if (kept !== null) return { host, release, firewalls, ...kept, urls: kept.advertise }
  const listen = { host: '0.0.0.0', port: portOf(given) }
  const planned = { host, release, firewalls, listen, advertise: [], urls: [] }
  return firewalls.length > 0 ? planned : withAddresses(session, planned, { hosts, given })
}

export const startNewCoordinator = async (
  session: Session,
  planned: NewCoordinator,
  { hosts, options }: { readonly hosts: readonly SshHost[]; readonly options: UpOptions },
): Promise<Coordinator> => {
  const { host, listen, firewalls, advertise } = planned
  const install = async () => {
    await openCoordinatorPort(session, host, { port: listen.port, firewalls })
    const place =
      advertise.length > 0
        ? planned
        : await withAddresses(session, planned, { hosts, given: options.advertise })
    return { place, output: await installCoordinator(session, host, place) }
  }
  const { place, output } = await install().catch(async (error: unknown) => {
    if (firewalls.length > 0) await closeUnusedPort(host)
    throw error
  })
  session.ifInterrupted(`The coordinator is installed on ${host.label}. No host is enrolled yet.`)
  session.progress.stage('Starting the coordinator')
  return logIn(session, place, { output, recoveryKeyFile: options.recoveryKeyFile })
}
