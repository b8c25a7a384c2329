import { DroverError, type Json, STEPS } from '@drover/protocol'
import { DRILL_LAYOUT } from '../../core/drill/drill-unit.ts'
import { isBeingDeleted } from '../../core/snapshots/stored-objects.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { poll } from '../../host/poll.ts'
import type { KubeGet } from '../../host/read/kube-objects.ts'
import { readStoredObjects } from '../../host/read/stored-objects.ts'
import {
  checkDrill,
  cleanUpDrill,
  downloadDrillSnapshot,
  isDrillRunning,
  requireDrillRemoved,
  runDrillUnit,
} from '../backups/isolated-k3s.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { compareNamespace } from './compare-namespace.ts'
import { removeChunks, removeOldExports, spoolObjects, writeExport } from './export-file.ts'
import { listNamespace, type NamespaceContents } from './list-namespace.ts'
import { MIB } from '../../core/disk-space.ts'
import { MAX_RESPONSE_BYTES } from '../../host/kube.ts'

type Context = StepContext<'namespace.read'>

const REQUEST = absolutePath(DRILL_LAYOUT.request)
const RESPONSE = absolutePath(DRILL_LAYOUT.response)
/** An etcd snapshot is searched in memory. */
const MAX_SEARCHED_BYTES = 64 * MIB
const POLLS_PER_UNIT_CHECK = 100

/** Saves starting k3s on a snapshot that clearly lacks the namespace. If in doubt, k3s decides. */
const mayHaveNamespace = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const { datastore, bytes } = params.snapshot
  if (datastore === 'etcd' && bytes > MAX_SEARCHED_BYTES) return true
  const key = `/registry/namespaces/${params.namespace}`
  const file = { datastore, path: absolutePath(DRILL_LAYOUT[datastore]) }
  const stored = await readStoredObjects(host, file, [key]).catch(() => null)
  return stored?.some((one) => one.key === key && !isBeingDeleted(one)) ?? true
}

/** The isolated k3s has no network, so its unit's script passes on each request. */
const createIsolatedGet =
  (host: HostWriter, { signal }: Context): KubeGet =>
  async (path) => {
    await host.files.write(REQUEST, path, 0o600)
    await poll(host, { intervalMs: 10, signal }, async (count) => {
      if (await host.files.has(RESPONSE)) return true
      return (count + 1) % POLLS_PER_UNIT_CHECK === 0 && !(await isDrillRunning(host))
    })
    const stat = await host.files.stat(RESPONSE)
    if (stat === null) throw new DroverError('drill.host', 'the isolated k3s ran out of memory or time')
    // Only a list is larger. It stays unread, and is asked for again in smaller pages.
    const bytes = stat.bytes > MAX_RESPONSE_BYTES ? null : await host.files.read(RESPONSE, MAX_RESPONSE_BYTES)
    await host.files.remove(RESPONSE)
    if (bytes === null) return { status: 200, body: '', isCutOff: true }
    const text = new TextDecoder().decode(bytes)
    return { status: Number(text.slice(-3)), body: text.slice(0, -3) }
  }

const readSnapshot = async (host: HostWriter, context: Context): Promise<NamespaceContents | null> => {
  await downloadDrillSnapshot(host, context)
  if (!(await mayHaveNamespace(host, context))) return null
  await runDrillUnit(host, context, 'serve')
  return listNamespace(createIsolatedGet(host, context), context.params.namespace, (objects) =>
    spoolObjects(host, context, objects),
  )
}

const apply = async (host: HostWriter, context: Context): Promise<Json> => {
  await removeOldExports(host)
  const contents = await readSnapshot(host, context)
  await cleanUpDrill(host)
  if (contents === null) return { report: null }
  const { namespace, start } = context.params
  const { missing, report } = await compareNamespace(host, namespace, contents, start)
  await writeExport(host, context, missing)
  await removeChunks(host, context, 'saved')
  return { report } as Json
}

export const namespaceReadStep: StepModule<'namespace.read'> = {
  check: checkDrill,
  note: async () => ({}),
  apply,
  verify: async (host, _context, receipt) => {
    await requireDrillRemoved(host)
    return STEPS['namespace.read'].result.parse(receipt)
  },
  undo: async (host: HostWriter, context: Context) => {
    await cleanUpDrill(host)
    await removeChunks(host, context)
  },
}
