import { canonicalJson, type Json, type ReportedFacts, textDigest } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'
import type { HostSummary } from '../../store/setting-values.ts'
import { revisionsIn } from './secret-revisions.ts'

export const summaryDigestOf = (value: Json | undefined): string | undefined =>
  value === undefined ? undefined : `digest ${textDigest(canonicalJson(value)).slice(0, 8)}`

const rotations = ({ config, k3s }: ReportedFacts): Record<string, string> =>
  Object.fromEntries(
    Object.entries({ ...config?.held, certificates: k3s?.certificates ?? 0 })
      .filter(([, count]) => count > 0)
      .map(([kind, count]) => [`${kind} revision`, String(count)]),
  )

const membership = ({ claim, k3s, binary }: ReportedFacts): Partial<HostSummary> => ({
  cluster: claim?.cluster,
  'snapshot restores': claim === null || claim.incarnation === 1 ? undefined : String(claim.incarnation - 1),
  role: k3s?.role,
  datastore: k3s?.datastore,
  'k3s version': binary?.version,
})

const settings = ({ config, firewall, schedule, manifests }: ReportedFacts): Partial<HostSummary> => ({
  'k3s settings': summaryDigestOf(config?.text),
  files: summaryDigestOf(config?.files as Json | undefined),
  ...Object.fromEntries(
    revisionsIn({ config, manifests }).map(([name, revision]) => [
      `secret ${name}`,
      `revision ${String(revision)}`,
    ]),
  ),
  firewall: summaryDigestOf(firewall.active?.rules),
  'snapshot schedule': summaryDigestOf(schedule?.text),
  ...Object.fromEntries(
    Object.entries(manifests).map(([name, one]) => [`add-on ${name}`, summaryDigestOf(one.sha256)]),
  ),
})

/**
 * Summarizes the parts of a host that a plan could have changed, from its last report. Health is left out,
 * because the status shows it.
 */
export const summarizeHost = ({ facts }: HostRow): HostSummary => {
  if (facts === null) return {}
  const reported = facts.value.facts
  const all = Object.entries({ ...membership(reported), ...settings(reported), ...rotations(reported) })
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== undefined))
}
