import * as z from 'zod'
import { HostIdSchema, type InterruptedHost } from '@drover/protocol'
import { keyRotationsSchema, signedReleaseSchema } from '@drover/protocol/agent-update'
import { BackupTargetSchema, DrillResultSchema, type RecoveryKeyResponse } from '@drover/protocol/backups'
import type { GracePeriod } from '../core/backups/grace-period.ts'
import type { KnownBinding } from '../core/volumes/bindings.ts'
import type { Defrag } from '../core/etcd/defrag.ts'
import type { ShutdownRecord } from '../core/run/shutdown-record.ts'
import { lenientSchemaOf } from './json/lenient-schema.ts'
import { storedMapSchema, storedObjectSchema, StringListSchema } from './json/schema-helpers.ts'
import { STORED_TARGET, STORED_TEMPLATE } from './json/template-schemas.ts'
import type {
  DatabaseRestoreRecord,
  DrillRecord,
  FreeSpaceSample,
  KubeconfigRecord,
  Mute,
  ReleaseOffer,
  StoredRepository,
  SupersededRecord,
  TakeoverRecord,
} from './setting-values.ts'

/**
 * What a database restore does with one kind of record.
 *
 * - `keep`: the backup's records are used as they are, because nothing acts on them unchecked.
 * - `pause`: open ones come back stopped, and a person continues or cancels each.
 * - `report`: `drover recovery` lists them before the confirmation. Removed ones stay removed where the file
 *   `removed` records that.
 */
export type RestorePolicy = 'keep' | 'pause' | 'report'

type SettingDefinition<T, P> = { readonly restore: P; readonly schema: z.ZodType<T> }

const defineSetting = <T, P extends RestorePolicy>(
  restore: P,
  schema: z.ZodType<T>,
): SettingDefinition<T, P> => ({ restore, schema })

const listOf = <T>(item: z.ZodType<T>): z.ZodType<readonly T[]> => z.array(item)

/** Checks only these fields of a record, and keeps the others. */
const recordWith = <T>(fields: { readonly [K in keyof T]?: z.ZodType }): z.ZodType<T> =>
  z.looseObject(fields as z.ZodRawShape) as z.ZodType<T>

const text = z.string()
const number = z.number()
const hostIds = z.array(HostIdSchema).readonly()
const gracePeriod = recordWith<GracePeriod>({
  storedUntil: number,
  earlierCounts: z.looseObject({}).nullable(),
  remainingMs: number,
  countedAt: number,
  epoch: number,
}).nullable()
const drillResult = lenientSchemaOf(DrillResultSchema, 'required')

/**
 * Every setting, by the part of its key before any slash. Settings that hold a value per cluster in a map use
 * the cluster's UID as the map key, so that a new cluster with the same name starts empty.
 */
export const SETTINGS = {
  'agent-updates': defineSetting(
    'report',
    z.object({
      /** The public release key that join commands pin. */
      key: text.nullable().default(null),
      rotations: keyRotationsSchema().default([]),
      signed: signedReleaseSchema().nullable().default(null),
      policy: z.enum(['manual', 'auto']).default('manual'),
      /** The last rollout since the release in `signed` was signed. */
      rollout: text.nullable().default(null),
    }),
  ),
  /** What an admin has set for the hosts that store copies of backups. */
  'backup-hosts': defineSetting(
    'report',
    z.object({
      only: hostIds.default([]),
      exclude: hostIds.default([]),
      budgetBytes: number.nullable().default(null),
    }),
  ),
  'backup-targets': defineSetting('report', listOf(lenientSchemaOf(BackupTargetSchema, 'filled'))),
  /** One setting per template name. The data directory's file `removed` lists the deleted templates. */
  template: defineSetting('report', STORED_TEMPLATE),
  mutes: defineSetting(
    'report',
    storedMapSchema(
      listOf(
        recordWith<Mute>({
          type: text,
          host: text.nullable(),
          reason: text,
          by: text,
          until: number.nullable(),
        }),
      ),
    ),
  ),
  'recovery-keys': defineSetting(
    'report',
    listOf(recordWith<RecoveryKeyResponse>({ recipient: text, addedAt: number, by: text })),
  ),

  /**
   * For each cluster name: the running or last defragmentation. After a database restore, the
   * defragmentation's orders expire, and its task waits until the restore is confirmed.
   */
  'etcd-defrag': defineSetting(
    'keep',
    recordWith<Defrag>({
      id: text,
      uid: text,
      state: text,
      members: z.array(z.looseObject({ hostId: text, state: text })),
      step: z.looseObject({ kind: text, host: text, order: text }).nullable(),
    }),
  ),
  /**
   * For each cluster name: the hosts whose workloads the cluster's run is waiting for. After a database
   * restore that run is paused, and any other run ignores this record.
   */
  'workload-waits': defineSetting(
    'keep',
    z.object({
      run: text,
      interrupted: storedMapSchema(
        recordWith<InterruptedHost>({ before: z.looseObject({}), returns: z.boolean(), boot: text }),
      ),
      downBefore: z.array(text).readonly().optional(),
    }),
  ),
  /** Personal kubeconfigs. The data directory's file `removed` lists the revoked kubeconfigs. */
  kubeconfigs: defineSetting(
    'keep',
    storedMapSchema(
      listOf(
        recordWith<KubeconfigRecord>({ id: text, user: text, role: text, token: text, expiresAt: number }),
      ),
    ),
  ),

  /**
   * Each cluster's restic repository. An outdated record is harmless: the repository itself lists its
   * backups, and the coordinator fetches what it lacks from the repository's copies.
   */
  'volume-repositories': defineSetting(
    'keep',
    storedMapSchema(
      recordWith<StoredRepository>({
        name: text,
        config: text,
        key: text,
        holders: hostIds,
        prunedAt: number,
      }),
    ),
  ),

  /**
   * For each cluster UID: the volume that each claim uses. A restore ignores the records that are older than
   * its snapshot, and the next reading of the claims renews the others.
   */
  'volume-bindings': defineSetting(
    'keep',
    listOf(recordWith<KnownBinding>({ claim: z.looseObject({}), volume: text, since: number })),
  ),

  /**
   * For each cluster UID: how long its backups from before a change of the spec stay. The confirmation of a
   * database restore starts these again, because the restored spec may keep fewer backups than the lost one.
   */
  'grace-periods': defineSetting('keep', z.object({ snapshots: gracePeriod, volumes: gracePeriod })),

  /**
   * For each cluster UID: the hosts that a shutdown has powered off. An outdated record ends when one of them
   * connects with another boot.
   */
  shutdown: defineSetting(
    'keep',
    recordWith<ShutdownRecord>({
      endedAt: number.nullable(),
      returnBy: number.nullable(),
      hosts: storedMapSchema(z.looseObject({ boot: text })),
    }),
  ),

  /** For each cluster name. After a database restore, its rollout is paused, and its task waits. */
  target: defineSetting('keep', STORED_TARGET),

  /** For `labels/HOST_ID` and `secrets/CLUSTER`: the names of those whose last change wasn't an admin's. */
  'operator-inputs': defineSetting('keep', listOf(text)),

  /** The hashes of the k3s binaries in the cache that an admin has imported. */
  'approved-binaries': defineSetting('keep', listOf(text)),

  // After a database restore, these deletions wait until the restore is confirmed. Each entry's checksum or
  // time keeps it from deleting a later backup with the same name.
  'copies-to-delete': defineSetting('keep', listOf(z.looseObject({ key: text, sha256: text }))),
  'deleted-backups': defineSetting('keep', listOf(z.looseObject({ uid: text, name: text, at: number }))),

  // A database restore raises the epoch, and is itself recorded in the following settings.
  /** Counts the coordinator's starts. */
  epoch: defineSetting('keep', number),
  /** The highest epoch that a host has reported, if it is above this coordinator's own. */
  'epoch-seen': defineSetting('keep', number),
  /**
   * Marks the database as a backup. A coordinator that starts on such a database pauses runs and automatic
   * changes until an admin confirms the restore.
   */
  'is-backup': defineSetting('keep', z.boolean()),
  /** Set in the copy that `drover restore-site --rehearse` has made. */
  'is-rehearsal': defineSetting('keep', z.boolean()),
  restore: defineSetting(
    'keep',
    storedObjectSchema<DatabaseRestoreRecord>({
      since: number,
      detectedBy: text.nullable(),
      epochSeen: number,
      hosts: storedMapSchema(storedMapSchema(text)),
      reported: storedMapSchema(storedMapSchema(text)).optional(),
      confirmed: z.looseObject({ by: text, at: number }).nullable(),
    }),
  ),
  superseded: defineSetting(
    'keep',
    storedObjectSchema<SupersededRecord>({ epoch: number, endpoints: StringListSchema, at: number }),
  ),
  takeover: defineSetting(
    'keep',
    storedObjectSchema<TakeoverRecord>({
      at: number,
      previous: StringListSchema,
      awaited: storedMapSchema(z.looseObject({ servers: StringListSchema, needed: number })).nullable(),
    }),
  ),

  // Observations and bookkeeping, which are renewed after a restore.
  /**
   * For each host: the last update that was sent to it. The record outlives the order, so that a failed
   * update is never repeated. `turn` identifies the rollout and the attempt of the rollout's item.
   */
  'agent-update': defineSetting('keep', z.object({ release: text, order: text, turn: text })),
  /**
   * The hosts that were chosen to store each series of backups. The choice is stored so that a restart
   * doesn't move copies to other hosts.
   */
  'backup-holders': defineSetting('keep', storedMapSchema(hostIds)),
  /** For each host: its recent boot IDs, newest last, and when the newest one took over. */
  boots: defineSetting('keep', z.looseObject({ seen: listOf(text), at: number })),
  'copies-have-own-keys': defineSetting('keep', z.boolean()),
  'copies-reencrypt-after': defineSetting('keep', number),
  drills: defineSetting(
    'keep',
    storedMapSchema(
      storedObjectSchema<DrillRecord>({
        last: drillResult,
        lastProved: drillResult.nullable(),
        unresolved: drillResult.optional(),
      }),
    ),
  ),
  /** The early warnings for which an event has already been emitted. */
  foretold: defineSetting('keep', listOf(text)),
  /** Samples of free disk space, by host. One setting holds all samples, because they change only once a day. */
  'free-space': defineSetting(
    'keep',
    storedMapSchema(listOf<FreeSpaceSample>(z.tuple([number, number, number.optional()]))),
  ),
  'holder-urls': defineSetting('keep', listOf(text)),
  'join-token-pin': defineSetting('keep', text),
  /**
   * The newest k3s releases, keyed by `offerKeyOf`. The data directory's file `removed` lists the releases
   * that a cluster must not get again.
   */
  'k3s-releases': defineSetting(
    'keep',
    storedMapSchema(
      storedObjectSchema<ReleaseOffer>({
        release: z.looseObject({ version: text, since: number }).nullable(),
        failure: z.looseObject({ url: text, why: text, since: number }).nullable(),
      }),
    ),
  ),
  /** For each cluster UID: the conditions that weren't True when its box had last settled. */
  'settled-health': defineSetting('keep', listOf(text)),
} as const

export type SettingName = keyof typeof SETTINGS
export type SettingValue<N extends SettingName> = z.output<(typeof SETTINGS)[N]['schema']>
