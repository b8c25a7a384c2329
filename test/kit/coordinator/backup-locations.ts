import type { HostId, Snapshot } from '@drover/protocol'
import type { DrillResult } from '@drover/protocol/backups'
import type { SeriesPlacement } from '../../../packages/coordinator/src/core/backups/place-copies.ts'
import { recordDrillResult } from '../../../packages/coordinator/src/backups/drills/drill-task.ts'
import type { LocalArchive } from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import type { BackupLocation } from '../../../packages/coordinator/src/fleet/state/backup-location.ts'
import { putBackup } from '../../../packages/coordinator/src/fleet/state/apply-changes.ts'
import type { SiteFixture } from './use-site.ts'
import { coordinatorArchivesOf } from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import { hostCopyStateOf } from '../../../packages/coordinator/src/backups/catalog/host-copy-state.ts'

export const TEST_RECIPIENT = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'

type Owner = { readonly name: string; readonly uid: string } | null

const snapshotOf = (cluster: string, at: number): Snapshot =>
  ({
    name: `at-${String(at)}`,
    cluster,
    incarnation: 1,
    datastore: 'sqlite',
    at,
    bytes: 1000,
    sha256: 'a'.repeat(64),
    grade: 'consistent',
    objects: 250,
    version: 'v1.36.2+k3s1',
    token: 'aaaaaaaaaaaa',
  }) as Snapshot

/** Describes a backup of a cluster, or of the coordinator, that has no file. */
export const describeTestBackup = (owner: Owner, at: number, recipients = [TEST_RECIPIENT]): LocalArchive =>
  ({
    path: '/nonexistent',
    text: '',
    manifest: {
      id: `${owner?.uid ?? 'own'}-${String(at)}`,
      createdAt: at,
      bytes: 1000,
      epoch: 1,
      recipients,
      cluster: owner && { uid: owner.uid, snapshot: snapshotOf(owner.name, at) },
    },
  }) as unknown as LocalArchive

const locationOf = (archives: readonly LocalArchive[], fields: object): BackupLocation =>
  ({
    copies: new Map(archives.map((archive) => [archive.manifest.id, archive])),
    checkedAt: 0,
    error: null,
    ...fields,
  }) as unknown as BackupLocation

/** Puts backups, their locations and drills into a site's state, as the background tasks would. */
export const backupSeederOf = (fixture: SiteFixture) => {
  const state = () => fixture.coordinator.context.state
  const idOf = (name: string) => fixture.site.hosts.find((host) => host.name === name)?.id as HostId
  const ownerOf = (name: string | null): Owner =>
    name === null ? null : (state().clusters.get(name) ?? { name, uid: `${name}.1` })
  return {
    idOf,
    /** Describes a backup of this moment, and unless `isRemote`, stores it on the coordinator. */
    backUp: (
      cluster: string | null,
      { recipients = [TEST_RECIPIENT], isRemote = false, suffix = '' } = {},
    ): LocalArchive => {
      const since = fixture.coordinator.clock.now()
      const archive = describeTestBackup(ownerOf(cluster), since, recipients)
      const { id, cluster: of } = archive.manifest
      Object.assign(archive.manifest, { id: `${id}${suffix}` })
      if (of !== null) Object.assign(of.snapshot, { name: `${of.snapshot.name}${suffix}` })
      if (isRemote) return archive
      if (of === null) coordinatorArchivesOf(state()).set(id, archive)
      else
        putBackup(state(), of.uid, {
          snapshot: of.snapshot,
          since,
          from: null,
          word: 'alone',
          archive,
        })
      return archive
    },
    holder: (name: string, archives: readonly LocalArchive[]): void =>
      void state().backupLocations.set(
        `host/${idOf(name)}`,
        locationOf(archives, { kind: 'host', name, host: idOf(name) }),
      ),
    target: (archives: readonly LocalArchive[], fields: object = {}): void =>
      void state().backupLocations.set(
        'target/offsite',
        locationOf(archives, { kind: 's3', name: 'offsite', ...fields }),
      ),
    /** Chooses the same hosts for `home` and for the coordinator. */
    place: (holders: readonly string[], blocked: SeriesPlacement['blocked'] = null): void => {
      const series = ['coordinator', `clusters/${ownerOf('home')?.uid ?? ''}`]
      hostCopyStateOf(state()).placements = new Map(
        series.map((one) => [one, { holders: holders.map(idOf), blocked }]),
      )
    },
    drill: async (outcome: DrillResult['outcome'], fields: Partial<DrillResult> = {}): Promise<void> => {
      const { context, clock } = fixture.coordinator
      const home = state().clusters.get('home')
      if (home === undefined) throw new Error('there is no cluster home')
      const subject = {
        id: 'd',
        backup: 'b1',
        snapshot: 's',
        takenAt: 0,
        location: 'coordinator',
        host: 'node-1',
      }
      const counts = { at: clock.now(), durationMs: 1, objects: 250, recordedObjects: 250 }
      await recordDrillResult(context, home, { ...subject, ...counts, outcome, reason: null, ...fields })
    },
  }
}
