import { DroverError, STEPS } from '@drover/protocol'
import type { NamespaceReport } from '@drover/protocol/volumes'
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
import { removeOldExports, writeExport } from './export-file.ts'
import { listNamespace, type NamespaceContents } from './list-namespace.ts'

type Context = StepContext<'namespace.read'>

const REQUEST = absolutePath(DRILL_LAYOUT.request)
const RESPONSE = absolutePath(DRILL_LAYOUT.response)
const MAX_RESPONSE_BYTES = 2 ** 28
const POLLS_PER_UNIT_CHECK = 100

/** Saves starting k3s on a snapshot that clearly lacks the namespace. If in doubt, k3s decides. */
const mayHaveNamespace = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const { datastore } = params.snapshot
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
    const bytes = await host.files.read(RESPONSE, MAX_RESPONSE_BYTES)
    if (bytes === null) throw new DroverError('drill.host', 'the isolated k3s ran out of memory or time')
    await host.files.remove(RESPONSE)
    const text = new TextDecoder().decode(bytes)
    return { status: Number(text.slice(-3)), body: text.slice(0, -3) }
  }

const readSnapshot = async (host: HostWriter, context: Context): Promise<NamespaceContents | null> => {
  await downloadDrillSnapshot(host, context)
  if (!(await mayHaveNamespace(host, context))) return null
  await runDrillUnit(host, context, 'serve')
  return listNamespace(createIsolatedGet(host, context), context.params.namespace)
}

const apply = async (host: HostWriter, context: Context): Promise<{ report: NamespaceReport | null }> => {
  await removeOldExports(host)
  const contents = await readSnapshot(host, context)
  await cleanUpDrill(host)
  if (contents === null) return { report: null }
  const { missing, report } = await compareNamespace(host, context.params.namespace, contents)
  await writeExport(host, context, missing)
  return { report }
}

export const namespaceReadStep: StepModule<'namespace.read'> = {
  check: checkDrill,
  note: async () => ({}),
  apply,
  verify: async (host, _context, receipt) => {
    await requireDrillRemoved(host)
    return STEPS['namespace.read'].result.parse(receipt)
  },
  undo: cleanUpDrill,
}
