import { RequestIdSchema, STEPS } from '@drover/protocol'
import {
  hostsLostByRestore,
  type OntoInput,
} from '../../../packages/coordinator/src/core/planner/restore/resolve-onto.ts'
import { buildRequest } from '../builders/request.ts'
import { clusterNamed, hostNamed, nextId } from '../planner-harness/harness.ts'
import { clusterViewOf, reportHostFacts } from '../planner-harness/observe.ts'
import type { ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

/** Prints the plan that restores a cluster's backup onto a host. Further words name agents that are lost. */
export const restoreOntoCommand: ScenarioCommand = {
  name: 'onto',
  example: 'onto home two',
  run: (harness, { words: [name, host = '', ...without] }) => {
    const cluster = clusterNamed(harness, name)
    const { spec, resolved } = cluster
    if (resolved === null) throw new Error(`${cluster.name} has no approved plan`)
    reportHostFacts(harness)
    const onto: OntoInput = {
      spec,
      resolved,
      view: clusterViewOf(harness, cluster),
      now: harness.now,
      onto: hostNamed(harness, host).id,
      without: without.map((lost) => hostNamed(harness, lost).id),
      datastore: resolved.etcd === undefined ? 'sqlite' : 'etcd',
    }
    const fetch = { ...STEPS['snapshot.fetch'].example.snapshot, datastore: onto.datastore }
    const params = {
      snapshot: fetch.name,
      sha256: fetch.sha256,
      fetch,
      without: [...hostsLostByRestore(onto)],
      onto: onto.onto,
    }
    const id = RequestIdSchema.parse(nextId(harness, 'req'))
    cluster.requests = [{ ...buildRequest('restore', params), id, askedAt: harness.now }]
    cluster.incarnation = resolved.incarnation
    return draftPlan(harness, cluster, { spec, onto })
  },
}
