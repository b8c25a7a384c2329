import { createHash, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { createMessage, DroverError } from '@drover/protocol'
import { writeFileDurably } from '@drover/protocol/node'
import type { RouteResponse } from '@drover/protocol/routes'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import {
  type KnownCoordinator,
  lastActiveOf,
  urlsOf,
  withStates,
  knownCoordinatorsOf,
} from '../../fleet/leadership/coordinators.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import {
  type CoordinatorDetails,
  deleteCoordinator,
  readCoordinators,
  writeCoordinator,
} from '../../store/postgres/coordinators.ts'
import { createTlsCertificate, type DataDir, readKeys, type Settings } from '../../system/data-dir.ts'

export type Machine = {
  readonly settings: Settings
  readonly version: string
  readonly addresses: readonly string[]
}

/** A coordinator is known by its URLs, so a reinstalled machine or a new container takes its old place. */
export const coordinatorIdOf = ({ advertise }: Pick<Settings, 'advertise'>): string =>
  createHash('sha256').update(advertise.toSorted().join(' ')).digest('hex').slice(0, 8)

export const detailsOf = (
  { settings, version, addresses }: Machine,
  isActive: boolean,
): CoordinatorDetails => ({
  name: hostname(),
  version,
  urls: settings.advertise,
  addresses: [...addresses],
  port: settings.listen.port,
  isActive,
  pendingFiles: 0,
  problem: null,
})

const isCertified = (certificate: X509Certificate, url: string): boolean => {
  const name = new URL(url).hostname.replaceAll(/[[\]]/g, '')
  return (isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)) !== undefined
}

/** Issues the shared certificate again if it lacks one of these URLs. Its key, and so its pin, stay the same. */
export const certifyUrls = async (home: DataDir, urls: readonly string[]): Promise<void> => {
  const { tlsKey, tlsCertificate } = await readKeys(home)
  const certificate = new X509Certificate(tlsCertificate)
  if (urls.every((url) => isCertified(certificate, url))) return
  const { certificatePem } = await createTlsCertificate({ advertise: [...urls] }, tlsKey)
  writeFileDurably(home.tlsCertificate, certificatePem)
}

type Deps = Pick<Context, 'db' | 'state'>

/** Reports this coordinator as the active one, and reads the others into the state. */
export const refreshCoordinators = async ({ db, state }: Deps, machine: Machine): Promise<void> => {
  const id = coordinatorIdOf(machine.settings)
  await writeCoordinator(db, id, detailsOf(machine, true))
  const all = withStates(await readCoordinators(db), id)
  knownCoordinatorsOf(state).clear()
  for (const one of all) knownCoordinatorsOf(state).set(one.id, one)
}

/** For startup. It records an event if another coordinator was the active one. */
export const loadCoordinators = async (context: CommitDeps, machine: Machine): Promise<void> => {
  const before = lastActiveOf(await readCoordinators(context.db))
  await refreshCoordinators(context, machine)
  if (before === undefined || before.id === coordinatorIdOf(machine.settings)) return
  const args = { url: machine.settings.advertise[0] ?? '', previous: before.urls[0] ?? '' }
  await commit(context, {
    events: [{ at: context.now(), said: createMessage('coordinator.took-over', args) }],
  })
}

/** Returns settings and a location that include the other coordinators, also those that are added later. */
export const withStandbys = (
  { settings, addresses }: Machine,
  state: FleetState,
): { readonly settings: Settings; readonly location: Context['location'] } => ({
  settings: {
    ...settings,
    get advertise() {
      return knownCoordinatorsOf(state).size === 0
        ? settings.advertise
        : urlsOf(knownCoordinatorsOf(state).values())
    },
  },
  location: {
    addresses,
    port: settings.listen.port,
    get standbys() {
      return [...knownCoordinatorsOf(state).values()].filter(({ state }) => state !== 'active')
    },
  },
})

export const coordinatorView = (
  { id, name, state, urls, version, ageMs, pendingFiles, problem }: KnownCoordinator,
  now: number,
): RouteResponse<'coordinator.delete'> => ({
  id,
  name,
  state,
  urls,
  version,
  lastSeenAt: now - ageMs,
  pendingFiles,
  problem,
})

export const forgetCoordinator = async ({ db, state }: Deps, id: string): Promise<KnownCoordinator> => {
  const found = knownCoordinatorsOf(state).get(id)
  if (found === undefined)
    throw new DroverError(
      'resource.unknown',
      `there is no coordinator ${id}; to list them, run drover get coordinators`,
    )
  if (found.state !== 'offline')
    throw new DroverError(
      'resource.conflict',
      `the coordinator at ${found.urls.join(', ')} is running; stop it there first: sudo systemctl disable --now drover-coordinator`,
    )
  await deleteCoordinator(db, id)
  knownCoordinatorsOf(state).delete(id)
  return found
}
