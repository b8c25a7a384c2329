import { describe, expect, it } from 'vitest'
import { createMessage } from './format-message.ts'
import { HOST_CHECKS } from './catalog/check-messages.ts'
import { remedyFor } from './remedies.ts'
import { FINDINGS } from './catalog/all-messages.ts'

const placeholders = (text: string): readonly string[] =>
  [...text.matchAll(/\{(\w+)[|/}]/g)].map(([, name = '']) => name)

/** These fixes have the spec lines to add, which the planner passes as an argument of their own. */
const COMPUTED_BY_PLANNER = ['finding.file-unlisted', 'finding.file-missing', 'finding.file-removed']
const WITH_COMPUTED_QUOTA = 'finding.etcd-data'
/** Arguments that a finding has only for its command. The tests of these findings check the command. */
const ONLY_IN_FIX: Readonly<Record<string, string>> = {
  'finding.default-firewall-closes': 'example proto',
  'finding.defaults-pending': 'cluster',
  'finding.unprotected.ports': 'cluster',
  'finding.cluster-moved': 'addresses',
  'finding.addon-claims': 'names',
  'finding.evacuation-stuck': 'names',
  'finding.claims-not-discarded': 'cluster',
  'finding.longhorn-shutdown-order': 'cluster',
  'finding.workload-crashes': 'namespace object container',
  'finding.ingress-certificate': 'namespace object',
  'finding.ingress-certificate-missing': 'namespace',
  'finding.workload-ended': 'namespace object',
  'finding.workload-few-pods': 'namespace',
  'finding.volume-degraded': 'object',
  'finding.volume-faulted': 'object',
  'finding.workload-container': 'namespace object',
  'finding.workload-image': 'namespace object',
  'finding.workload-out-of-memory': 'namespace object',
  'finding.workload-unschedulable': 'namespace object',
  'finding.workload-volume': 'namespace object',
  'finding.workload-no-pods': 'namespace kind name',
  'finding.workload-not-ready': 'namespace',
  'finding.container-killed': 'namespace object',
  'finding.cronjob-failing': 'namespace name',
  'finding.addon-changed': 'cluster',
  'finding.address-gone': 'cluster',
  'finding.shutdown.failed': 'cluster',
  'finding.move-waits': 'cluster',
  'finding.move-refused': 'fix',
  'finding.move-minority': 'onto',
  'finding.endpoint': 'cluster',
  'finding.no-quorum': 'without',
  'finding.lost-quorum': 'without',
  'finding.rotate-away': 'without',
  'finding.reserve-exceeds-memory': 'cluster',
  'finding.volume-database.official': 'image change',
  'finding.volumes-not-covered': 'names',
  'finding.volume-unreliable': 'fix',
  'finding.volume-restore-older': 'cluster backup',
  'finding.volume-restore-split': 'cluster names backup',
  'finding.namespace-differs': 'cluster namespace snapshot',
  'finding.namespace-no-api': 'cluster namespace snapshot',
  'finding.namespace-suspended': 'command',
  'finding.namespace-task': 'cluster namespace snapshot task',
  'finding.namespace-claim-left': 'cluster names',
  'finding.volume-after-peak': 'cluster',
  'finding.volumes-deleted': 'cluster',
  'finding.volume-restore-consistent': 'cluster',
  'finding.volumes-to-start-empty': 'names',
  'finding.replaced-host-runs': 'unit killall',
  'finding.replaced-host-stopped': 'role uninstall',
  'finding.unrecorded-agent.labels': 'labels',
  'finding.certificates-end': 'cluster',
  'finding.downgrade': 'cluster',
  'finding.crds.deleted': 'crds',
  'finding.crds.old-traefik': 'crds',
  'finding.crds.taken': 'crds',
  'finding.crds.not-taken': 'crds',
  'finding.option.k3s-lacks': 'first',
  'finding.cni-needed': 'cluster',
  'finding.cni-guess': 'cluster',
  'finding.endpoint-moves': 'cluster',
  'finding.leaves-quorum': 'cluster',
  'finding.front-end.left': 'cluster',
}

/** A command of a `RemedyKind`, unless the user has to fill in one of its words. */
const TRIABLE_COMMAND =
  /drover (?:apply|backup verify|cancel|etcd defrag|reboot|replace host|restore|resume|retry|rotate|snapshot create|upgrade os|volume (?:backup|move|restore))\b(?![^,;.]*[A-Z]{4})/
/** These advise a command for after a plan or another command has run, so trying it beforehand would mislead. */
const FOR_LATER = [
  'finding.adopt.exposed',
  'finding.maintenance.replaces-waiting',
  'finding.namespace-claim-left',
  'finding.namespace-differs',
  'finding.namespace-no-api',
  'finding.namespace-task',
  'finding.no-way-back',
  'finding.restore-onto.away',
  'finding.stays-for-data',
  'finding.unrecorded-agent.labels',
]
/** Only the user can choose between its commands. */
const WITH_CHOICE = 'finding.lost-named'

describe('finding remedies', () => {
  // Host checks are skipped here, because their own tests verify that their texts use only available
  // arguments.
  const others = [...FINDINGS].filter(
    ([code]) =>
      !Object.hasOwn(HOST_CHECKS, code) &&
      !COMPUTED_BY_PLANNER.includes(code) &&
      code !== WITH_COMPUTED_QUOTA,
  )
  it.each(others)(
    "the suggested fix for %s uses only placeholders that the finding's own message has",
    (code, { text, fix, orElse = '', remedy }) => {
      const whole = `${fix}${orElse}`.replace('{remedy}', remedy?.args.join(' ') ?? '{remedy}')
      expect(whole === `${fix}${orElse}`).toBe(remedy === undefined)
      expect([...placeholders(text), ...(ONLY_IN_FIX[code]?.split(' ') ?? [])]).toEqual(
        expect.arrayContaining([...placeholders(whole)]),
      )
    },
  )

  it('a finding that advises a command that can be tried has a typed remedy', () => {
    const untyped = [...FINDINGS].filter(([, { fix, remedy }]) => !remedy && TRIABLE_COMMAND.test(fix))
    expect(new Set(untyped.map(([code]) => code))).toEqual(new Set([...FOR_LATER, WITH_CHOICE]))
  })

  it("no suggested fix leaves it to the user to fill in the cluster's name", () =>
    expect([...FINDINGS].filter(([, { fix }]) => /\bCLUSTER\b/.test(fix))).toEqual([]))

  it("a finding that doesn't name its cluster gets a placeholder in its command", () =>
    expect(remedyFor(createMessage('finding.leaves-quorum'))).toContain('drover get members CLUSTER'))

  it("remedyFor fills in the suggested fix with the finding's arguments", () => {
    expect(remedyFor(createMessage('finding.no-hash', { version: 'v1.36.2+k3s1', arch: 'arm64' }))).toBe(
      'import the binary with drover artifacts import FILE, or set k3s.sha256.arm64 in the spec',
    )
  })

  it.each(COMPUTED_BY_PLANNER)("the suggested fix for %s ends with the planner's lines", (code) => {
    expect(remedyFor(createMessage(code as 'finding.file-missing', { fix: 'LINES' }))).toMatch(/^[^{]*LINES$/)
  })

  it('the suggested fix for full live data has the quota to set', () => {
    const remedy = remedyFor(createMessage(WITH_COMPUTED_QUOTA, { cluster: 'home', change: 'CHANGE' }))
    expect(remedy).toMatch(/^[^{]*CHANGE[^{]*$/)
  })

  it('remedyFor returns null for a message that is not a finding', () =>
    expect(remedyFor(createMessage('run.resumed'))).toBeNull())
})
