import { existsSync } from 'node:fs'
import { CliError } from '../cli-error.ts'
import type { SshHost } from './check-hosts.ts'
import { chooseAddresses } from './choose-addresses.ts'
import { foreignHostProblem } from './enrol-hosts.ts'
import { findRelease, installCoordinator, type Release, releaseProblems } from './install-coordinator.ts'
import { type Coordinator, type CoordinatorPlace, logIn } from './login.ts'
import { addressOf, type UpOptions } from './options.ts'
import { type Session, throwProblems } from './session.ts'

/** A coordinator that can be installed. `release` is null if only its initialisation is missing. */
export type NewCoordinator = CoordinatorPlace & {
  readonly release: Release | null
  readonly advertise: readonly string[]
}

/** Checks that the coordinator can be installed on `host` and that all hosts can reach it. Changes nothing. */
export const checkNewCoordinator = async (
  session: Session,
  { host, hosts }: { readonly host: SshHost; readonly hosts: readonly SshHost[] },
  { advertise: given, recoveryKeyFile }: UpOptions,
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
  if (kept !== null) return { host, release, ...kept, urls: kept.advertise }
  session.progress.stage(`Checking that the hosts can reach ${host.label}`)
  const { advertise, fromHere } = await chooseAddresses(session, { host, hosts }, given)
  const listen = { host: '0.0.0.0', port: addressOf(advertise[0] ?? '').port }
  return { host, release, advertise, listen, urls: fromHere === null ? [] : [fromHere] }
}

export const startNewCoordinator = async (
  session: Session,
  planned: NewCoordinator,
  recoveryKeyFile: string | undefined,
): Promise<Coordinator> => {
  const output = await installCoordinator(session, planned.host, planned)
  session.ifInterrupted(`The coordinator is installed on ${planned.host.label}. No host is enrolled yet.`)
  session.progress.stage('Starting the coordinator')
  return logIn(session, planned, { output, recoveryKeyFile })
}
