import { readdirSync, readFileSync } from 'node:fs'
import { MESSAGES } from '@drover/protocol'
import { expect, it } from 'vitest'

const root = new URL('../../', import.meta.url)
const sources = ['agent', 'cli', 'coordinator', 'protocol'].flatMap((name) =>
  readdirSync(new URL(`packages/${name}/src/`, root), { recursive: true, encoding: 'utf8' })
    .filter(
      (path) => path.endsWith('.ts') && !path.endsWith('.test.ts') && !path.startsWith('messages/catalog/'),
    )
    .map((path) => readFileSync(new URL(`packages/${name}/src/${path}`, root), 'utf8')),
)

/**
 * Message codes that the source no longer uses. They stay in the catalog because plans and events stored by
 * older versions contain them and must stay readable.
 */
const RETIRED = [
  'outline.version',
  'outline.move-volumes',
  'renewal.begun',
  'schedule.done',
  'schedule.pruned',
  'finding.volumes-unprotected',
  'finding.volumes-on-other-storage',
  'finding.volume-pause-off',
  'finding.shutdown.no-grace',
  'finding.ipv6-masq',
  'finding.cordoned',
  'finding.snapshots-stay.old-agent',
  'why.firewall.released',
  'wait.shutdown.ends',
  'finding.maintenance.replaces-waiting',
  'finding.namespace-new-address',
  'finding.namespace-finished',
  'finding.namespace-claim-retained',
  'finding.namespace-volume-retained',
  'run.continues-request',
  'run.continues-recovery',
  'finding.request-waits',
  'finding.request-blocked',
  'api-level.set',
  'api-level.token',
]

it('every code in the message catalog is used in the source, except the retired ones', () => {
  const quoted = new Set(sources.flatMap((text) => text.match(/(?<=')[\w.-]+(?=')/g) ?? []))
  expect(Object.keys(MESSAGES).filter((code) => !quoted.has(code))).toEqual(RETIRED)
})
