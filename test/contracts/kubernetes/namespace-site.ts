// The API server stands in for the isolated k3s too: a namespace is listed before it is deleted.
import { readdirSync, readFileSync } from 'node:fs'
import { STEPS, type StepParams } from '@drover/protocol'
import type { NamespaceReport, NamespaceResult } from '@drover/protocol/volumes'
import { asAdmin } from '../../../packages/agent/src/host/read/kube-objects.ts'
import { compareNamespace } from '../../../packages/agent/src/steps/namespaces/compare-namespace.ts'
import { writeExport } from '../../../packages/agent/src/steps/namespaces/export-file.ts'
import {
  listNamespace,
  type NamespaceContents,
} from '../../../packages/agent/src/steps/namespaces/list-namespace.ts'
import { namespaceRestoreStep } from '../../../packages/agent/src/steps/namespaces/namespace-restore.ts'
import type { TestCluster } from '../../kit/kubernetes/cluster.ts'
import type { StepOptions } from '../../kit/kubernetes/test-host.ts'
import { STEP_TEST_SECRETS } from '../step/step-case.ts'
import { runTwice } from './run-twice.ts'
import { podSpecOf } from './volume-site.ts'

const { id } = STEPS['namespace.restore'].example

export const objectOf = (
  kind: string,
  name: string,
  { metadata = {}, ...rest }: Record<string, unknown> = {},
) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, ...(metadata as object) },
  ...rest,
})

export const serviceOf = (name: string, spec: object) =>
  objectOf('Service', name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } })

export const jobOf = (name: string, spec = {}, metadata = {}) =>
  objectOf('Job', name, {
    apiVersion: 'batch/v1',
    metadata,
    spec: { template: { spec: podSpecOf(name, [], { restartPolicy: 'Never' }) }, ...spec },
  })

export const outcomesOf = ({ groups }: NamespaceReport): Record<string, string> =>
  Object.fromEntries(
    groups.flatMap(({ outcome, kind, names }) => names.map((name) => [`${kind} ${name}`, outcome])),
  )

/** Loses and restores a namespace with the real steps of the host `one`. */
export const namespaceIn = (cluster: TestCluster, namespace: string) => {
  const { host, root, runStep } = cluster.hostOf('one')
  const folder = `${root}/var/lib/drover/namespaces`
  const kubectl = (line: string, input?: string) => cluster.kubectl(`-n ${namespace} ${line}`, input)
  const run = (params: Partial<StepParams<'namespace.restore'>>, options?: StepOptions) =>
    runStep('namespace.restore', { namespace, restored: [], ...params }, options)
  const snapshot = () => listNamespace(asAdmin(host), namespace)
  return {
    kubectl,
    run,
    snapshot,
    host,
    files: () =>
      Object.fromEntries(
        readdirSync(folder).map((name) => [name, readFileSync(`${folder}/${name}`, 'latin1')]),
      ),
    field: (name: string, path: string) => kubectl(`get ${name} -o jsonpath={${path}}`),
    apply: (items: readonly object[], how = '--server-side') =>
      kubectl(`apply ${how} -f -`, JSON.stringify({ apiVersion: 'v1', kind: 'List', items })),
    /** Ends the pod of a Job, and waits for the Job to notice. */
    endJob: async (name: string, phase: 'Succeeded' | 'Failed'): Promise<void> => {
      await kubectl(`wait --for jsonpath={.status.ready}=1 job/${name}`)
      const pod = (await kubectl(`get pod -l job-name=${name} -o name`)).trim()
      await kubectl(`patch ${pod} --subresource status -p {"status":{"phase":"${phase}"}}`)
      await kubectl(`wait --for condition=${phase === 'Failed' ? 'Failed' : 'Complete'} job/${name}`)
    },
    path: (what: string, api = '/api/v1') => `${api}/namespaces/${namespace}/${what}`,
    lose: async (): Promise<NamespaceContents> => {
      const contents = await snapshot()
      await cluster.kubectl(`delete namespace ${namespace}`)
      return contents as NamespaceContents
    },
    plan: async (contents: NamespaceContents, start?: readonly string[]): Promise<NamespaceReport> => {
      const { missing, report } = await compareNamespace(host, namespace, contents, start)
      await writeExport(host, { params: { namespace, id }, secrets: STEP_TEST_SECRETS }, missing)
      return report
    },
    restore: async (): Promise<NamespaceResult> => {
      const paths = [`/api/v1/namespaces/${namespace}`]
      await runTwice(cluster, paths, () => run({ pass: 'first' }))
      const end = await runTwice(cluster, paths, () => run({ pass: 'final' }))
      return (end as { result: { restored: NamespaceResult } }).result.restored
    },
    /** Runs both passes on a clock that is this many times faster, for a restore that has to give up waiting. */
    restoreHastily: async (speed: number): Promise<NamespaceResult> => {
      const began = performance.now()
      const contextOf = (pass: string) => ({
        params: { namespace, id, pass, restored: [], dumps: [] },
        secrets: STEP_TEST_SECRETS,
        order: { run: 'run-1' },
        signal: new AbortController().signal,
        reportProgress: () => undefined,
        elapsed: () => (performance.now() - began) * speed,
      })
      for (const pass of ['first', 'final']) await namespaceRestoreStep.apply(host, contextOf(pass), null)
      return (await namespaceRestoreStep.verify(host, contextOf('final'), null)).restored
    },
  }
}
