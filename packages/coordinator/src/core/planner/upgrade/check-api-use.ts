// Before a minor upgrade, finds who still uses the APIs that the new version no longer serves.
import { createMessage, type Finding, formatNameList, type HostId } from '@drover/protocol'
import { apisRemovedBy, findRemovedApi, findRemovedObjects, type RemovedApi } from '@drover/protocol/spec'
import { hostNameOf } from '../cluster-state/names.ts'
import { minorOf } from '../cluster-state/host-state.ts'
import { finding } from '../finding.ts'
import type { PlanCheck, PlanIntent } from '../plan-check.ts'
import { runningVersionOf } from './check-upgrade.ts'

/** The approved spec doesn't show what the servers run, because a cancelled upgrade has changed its version. */
export const serverVersionsOf = ({ approved, view }: PlanIntent): readonly string[] =>
  Object.entries(view.hosts).flatMap(([id, host]) =>
    approved.resolved.roles[id as HostId] === 'server' ? (runningVersionOf(host) ?? []) : [],
  )

const isMinorUpgrade = (intent: PlanIntent): boolean =>
  intent.kind === 'spec' &&
  serverVersionsOf(intent).some((running) => minorOf(running) < minorOf(intent.spec.k3s.version))

export const HELM_RELEASES_CHECK: PlanCheck<'helm-objects'> = {
  topic: 'helm-objects',
  what: 'the Helm releases',
  servers: 'one',
  params: (intent) => (isMinorUpgrade(intent) ? { apis: apisRemovedBy(intent.spec.k3s.version) } : null),
  findings: (reports, { input: { spec } }) =>
    reports.flatMap(({ report: { objects, omitted, unread } }) => [
      ...[...Map.groupBy(objects, ({ namespace, release }) => `${namespace}/${release}`)].flatMap(
        ([release, own]) =>
          findRemovedObjects(own, spec.k3s.version).map((removed) =>
            finding('asks', createMessage('finding.removed-api.helm', { release, ...removed })),
          ),
      ),
      ...(omitted === 0
        ? []
        : [finding('asks', createMessage('finding.removed-api.more', { count: omitted }))]),
      ...unread.map((release) => finding('note', createMessage('finding.removed-api.unread', { release }))),
    ]),
}

type Request = { readonly apiVersion: string; readonly resource: string; readonly removedIn: string }

/**
 * Looks up an API's removal in Drover's table, or else uses the release that the API server announces. The
 * API server announces most removals, including those that are newer than the table.
 */
const removalOf = ({ apiVersion, resource, removedIn }: Request, version: string): RemovedApi | null => {
  const announced = Number(/^1\.(\d+)$/.exec(removedIn)?.[1] ?? Infinity)
  return (
    findRemovedApi(apiVersion, resource, version) ??
    (announced <= minorOf(version) ? { since: `v${removedIn}`, instead: 'see its release notes' } : null)
  )
}

/** Each API server counts only its own requests, and forgets them when it restarts. */
export const API_CLIENTS_CHECK: PlanCheck<'deprecated-requests'> = {
  topic: 'deprecated-requests',
  what: 'the API clients',
  servers: 'all',
  params: (intent) => (isMinorUpgrade(intent) ? {} : null),
  findings: (reports, { input }): readonly Finding[] => {
    const seen = reports.flatMap(({ server, report }) => report.requests.map((one) => ({ ...one, server })))
    return [...Map.groupBy(seen, ({ apiVersion, resource }) => `${resource} in ${apiVersion}`)].flatMap(
      ([api, requests]) => {
        const [removed] = requests.flatMap((one) => removalOf(one, input.spec.k3s.version) ?? [])
        if (removed === undefined) return []
        const hosts = formatNameList(requests.map(({ server }) => hostNameOf(input, server)))
        const args = { api, hosts, ...removed }
        return [finding('asks', createMessage('finding.removed-api.client', args))]
      },
    )
  },
}
