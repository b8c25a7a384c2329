// The hosts of a volume site. They run the real steps in a folder, and reach the coordinator over HTTPS.
import { hash } from 'node:crypto'
import { createReadStream, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import type { HostWriter } from '@drover/agent'
import type { Order, OrderReport, TypedOrder } from '@drover/protocol'
import { copyRepository } from '../../../packages/agent/src/host/real/restic/copy-repository.ts'
import { createRepositoryClient } from '../../../packages/agent/src/host/real/restic/repository-client.ts'
import { runRestic } from '../../../packages/agent/src/host/real/restic/run-restic.ts'
import { repositoryPasswordOf } from '../../../packages/coordinator/src/hosts/orders/secrets/repository-keys.ts'
import { createTransferTicket } from '../../../packages/coordinator/src/hosts/orders/secrets/transfer-ticket.ts'
import { storeInCache } from '../../../packages/coordinator/src/hosts/releases/artifact-cache.ts'
import { writeArtifact } from '../../../packages/coordinator/src/store/artifacts.ts'
import { executeStepOnFakeHost } from '../../contracts/step/execute-order.ts'
import { fakeHostAt } from '../../contracts/step/step-case.ts'
import { READY_POD } from '../../contracts/step/volume-cases.ts'
import { withHostOverrides } from '../fake-host/override-host.ts'
import type { TestCoordinator } from './coordinator.ts'
import { sealForRestic } from './fake-restic.ts'

type ResticCommand = Parameters<HostWriter['restic']['run']>[0]

/**
 * The coordinator's restic in tests without a real one. It creates a repository, and a prune makes a pack of
 * the file `repacked`, if there is one.
 */
const FAKE_RESTIC = `#!/bin/sh
if [ "$3" = prune ] && [ -f ../repacked ]; then
  id=$(sha256sum <../repacked | cut -c-64)
  folder=../data/$(echo $id | cut -c-2)
  mkdir -p $folder && mv ../repacked $folder/$id
fi
[ "$3" = init ] || exit 0
cd "$RESTIC_REPOSITORY" && exec '${process.execPath}' '${join(import.meta.dirname, 'fake-restic.ts')}'`

/** Runs a pod's command on this machine, and passes its output through a filter if one is given. */
const kubectlWith = (filter: string) =>
  ['sh', '-c', `while [ "$1" != -- ]; do shift; done; shift; "$@" ${filter && `| ${filter}`}`, 'sh'] as const

/** The steps that only copy files really run. Those that change Kubernetes objects are scripted. */
export const REAL_STEPS = /^volume\.(?:backup|copy|drill|restore|restore-file)$/

/** Adds up the files directly in a folder. A dump, or a folder without any, counts as 100 bytes. */
const sizeOf = (folder: string | undefined): number =>
  folder === undefined || readdirSync(folder).length === 0
    ? 100
    : readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0)

/** Uploads a random pack and a snapshot for a backup, and restores an empty folder. */
const runFakeRestic = async (
  { root, addedBytes }: Pick<VolumeHost, 'root' | 'addedBytes'>,
  { access, args, folder, to }: ResticCommand,
): Promise<void> => {
  if (args[0] === 'restore') mkdirSync(`${root}${folder?.path ?? ''}/volume`, { recursive: true })
  if (args[0] !== 'backup' || typeof to !== 'function') return
  const client = createRepositoryClient(access, root)
  const content = sealForRestic({ time: '2026-01-01T00:00:00Z', tree: 'a'.repeat(64), paths: ['/volume'] })
  const id = hash('sha256', content)
  try {
    for (const type of ['data', 'snapshots'])
      await client.write(`${type}/${id}`, Readable.from([content]), content.length)
  } finally {
    client.close()
  }
  const bytes = sizeOf(folder && root + folder.path)
  const sizes = { total_bytes_processed: bytes, data_added_packed: addedBytes }
  to(JSON.stringify({ message_type: 'summary', snapshot_id: id, ...sizes }))
}

/** Gives the hosts a real API server, on which all steps for volumes and all inspections really run. */
export type RealKubernetes = {
  readonly hostOf: (root: string) => HostWriter
  /** The command that stands in for kubectl in `kubectl exec`. */
  readonly kubectl: readonly [string, ...string[]]
}

export type VolumeHost = {
  readonly coordinator: TestCoordinator
  readonly root: string
  /** The path of a real restic, or null. */
  readonly restic: string | null
  readonly kubectlFilter: string
  /** Of a disk of 1 GB. Default: this machine's free space. */
  readonly hostFreeBytes?: number
  /** What the fake restic reports as a backup's new data. */
  readonly addedBytes?: number
  /** Called before each file of a copy, which it can interrupt by throwing. */
  readonly beforeCopiedFile?: () => void
  /** Called before each run of restic, as if a pod were writing meanwhile. */
  readonly whileReading?: () => unknown
  readonly signal: AbortSignal
  readonly kubernetes?: RealKubernetes | undefined
}

export const cacheRestic = async (
  { context: { dataDir, db } }: TestCoordinator,
  restic: string | null,
): Promise<void> => {
  const content = restic === null ? Readable.from([Buffer.from(FAKE_RESTIC)]) : createReadStream(restic)
  const program = await storeInCache(dataDir, content)
  for (const arch of new Set(['amd64', process.arch === 'arm64' ? 'arm64' : 'amd64'] as const))
    await writeArtifact(db, {
      ...program,
      name: 'restic',
      kind: 'restic',
      version: '0.18.1',
      arch,
      addedAt: 0,
    })
}

const hostFor = ({
  coordinator: { app, context },
  root,
  restic,
  kubectlFilter,
  hostFreeBytes,
  addedBytes,
  beforeCopiedFile,
  whileReading,
  signal,
  kubernetes,
}: VolumeHost): HostWriter => {
  const url = `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}`
  const served = <T extends Pick<ResticCommand, 'access'>>(call: T): T => ({
    ...call,
    access: { ...call.access, coordinators: [url], pin: context.keys.pin.replace('sha256//', '') },
  })
  const pods = { status: 200, body: JSON.stringify({ items: [READY_POD] }) }
  const host =
    kubernetes?.hostOf(root) ??
    fakeHostAt(root, (request) => (request.url.includes('/pods?') ? pods : undefined))
  return withHostOverrides(host, {
    files: {
      diskBytes: async () => 10 ** 9,
      freeBytes: async (path) => hostFreeBytes ?? host.files.freeBytes(path),
    },
    net: {
      download: async (wanted) => {
        const content = readFileSync(join(context.dataDir.artifacts, wanted.url.slice(-64)))
        mkdirSync(dirname(root + wanted.to), { recursive: true })
        writeFileSync(root + wanted.to, content)
        return { bytes: content.length, sha256: hash('sha256', content) }
      },
    },
    restic: {
      run: async (command) => {
        // File times are coarse.
        if (whileReading !== undefined) await delay(20).then(whileReading)
        return restic === null
          ? runFakeRestic({ root, addedBytes }, served(command))
          : runRestic(
              { root, kubectl: kubernetes?.kubectl ?? kubectlWith(kubectlFilter), signal, orderCheckMs: 500 },
              served(command),
            )
      },
      copy: (copy) =>
        copyRepository(root, { ...served(copy), onProgress: beforeCopiedFile ?? copy.onProgress }, signal),
    },
  })
}

export const ticketFor = ({ context }: TestCoordinator, { id }: Order): string =>
  createTransferTicket(context.keys.kek, id)

export const passwordOfHome = ({ context: { keys, state } }: TestCoordinator): string =>
  repositoryPasswordOf(keys.kek, state.clusters.get('home')?.uid ?? '')

export const executeVolumeOrder = async (host: VolumeHost, order: Order): Promise<OrderReport> => {
  const { type, ...fields } = await executeStepOnFakeHost({
    root: host.root,
    order: order as TypedOrder,
    host: hostFor(host),
    secrets: {
      ticket: ticketFor(host.coordinator, order),
      'repository-password': passwordOfHome(host.coordinator),
    },
  })
  return { ...fields, order: order.id, attempt: order.attempt, state: type.toLowerCase() } as OrderReport
}
