import { remedyFor, type Message } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { emitEarlyWarnings } from '../emit-early-warnings.ts'
import { readEvents } from '../../store/events.ts'
import { expiringTokens } from './coordinator-findings.ts'

const DAY_MS = 86_400_000
const site = useSite()

beforeEach(() => callApi(site.coordinator, 'POST /api/v1/recovery-keys', { token: site.admin }))

const found = async (): Promise<readonly (readonly [string, string, string | null])[]> => {
  const { json } = await callApi(site.coordinator, 'GET /api/v1/findings', { token: site.admin })
  return (json as unknown as readonly { level: string; said: Message }[]).map(({ level, said: message }) => [
    `${level} ${message.code}`,
    String(message.args['name'] ?? ''),
    remedyFor(message),
  ])
}

it('an API token that expires within two weeks and has no successor is reported with a renewal command', async () => {
  const { clock, token, context } = site.coordinator
  const now = clock.now()
  site.admin = await token('admin', { expiresAt: now + 100 * DAY_MS })
  await token('viewer', { owner: 'anna', expiresAt: now + 13 * DAY_MS })
  await token('viewer', { owner: 'ben', expiresAt: now + 2 * DAY_MS })
  await token('viewer', { owner: 'ben', expiresAt: now + 20 * DAY_MS })
  await token('operator', { owner: 'ci', expiresAt: now + 2 * DAY_MS, cluster: 'home' })
  await token('viewer', { owner: 'gone', expiresAt: now + DAY_MS, revokedAt: now })
  const all = (await found()).filter(([, name]) => !name.endsWith('-person'))
  expect(all.toSorted(([, a], [, b]) => (a < b ? -1 : 1))).toEqual([
    [
      'note finding.token-ends',
      'anna',
      'create the next one with drover token create --name anna --role viewer',
    ],
    [
      'asks finding.cluster-token-ends',
      'ci',
      'create the next one with drover token create --name ci --role operator --cluster home',
    ],
  ])
  await emitEarlyWarnings(context, await emitEarlyWarnings(context, new Map()))
  const events = (await readEvents(context.db, 0, 1000)).filter(
    ({ said: message }) => message.code === 'finding.token-ends',
  )
  expect(events.map(({ said: message }) => message.args['name'])).toContain('anna')
})

it('the coordinator warns about its TLS certificate in the last year of its validity', async () => {
  const { context } = site.coordinator
  const { findCoordinatorFindings } = await import('./coordinator-findings.ts')
  const at = (days: number) => ({ ...context, wallTime: () => Date.now() + days * DAY_MS })
  const codes = async (days: number): Promise<readonly string[]> =>
    (await findCoordinatorFindings(at(days))).map(({ said: message }) => message.code)
  expect([await codes(3200), await codes(3400)]).toEqual([[], ['finding.own-certificate-ends']])
})

it("compares each expiring token with its owner's last one, and not with all others", () => {
  let reads = 0
  const tokenOf = (at: number) => ({
    get owner(): string {
      reads += 1
      return `owner-${String(at)}`
    },
    revoked_at: null,
    expires_at: DAY_MS,
  })
  const rows = Array.from({ length: 100 }, (_, at) => tokenOf(at))
  expect(expiringTokens(rows as never, 0).length).toBe(100)
  expect(reads).toBe(200)
})
