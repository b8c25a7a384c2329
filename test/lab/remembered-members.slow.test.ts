// A server that was approved but never joined has no vote, also when nothing that runs can say so.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutApplications } from './applications/requirements.ts'
import { type DhcpRouter, hasDnsmasq, startDhcp, waitForLease } from './dhcp.ts'
import { changeSpec } from './drover/application-operations.ts'
import { type ApplicationSite, openApplicationSite } from './drover/application-site.ts'
import { etcdVotersOn } from './drover/etcd-members.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SCENARIO = 'remembered-members'
const NEW = '10.0.0.52'
const DISABLED = ['metrics-server']
const SPEC = `cluster: home
k3s: { version: v1.36 }
datastore: etcd
servers: { names: [two] }
agents: { names: [one] }
options: { disable: [${DISABLED.join(', ')}] }`

if (!hasDnsmasq()) process.stdout.write(`${SCENARIO}: skipped, because it needs Debian's dnsmasq-base\n`)

describe.skipIf(skipOrFail() || !hasDnsmasq() || skipWithoutApplications(SCENARIO, DISABLED))(
  'a power cut during a growth',
  () => {
    let site: ApplicationSite
    let router: DhcpRouter
    beforeAll(async () => {
      site = await openApplicationSite('members', ['one', 'two', 'three'], {
        spec: SPEC,
        prepare: async (tour) => ((router = await startDhcp(tour.lab)), tour),
      })
    }, 1_800_000)
    afterAll(() => site.tour.close())

    const readStatus = (): Promise<string> => site.tour.type('drover status home 2>&1 || true')
    const waitFor = (what: string, isTrue: () => Promise<boolean>): Promise<true> =>
      until(what, async () => (await isTrue().catch(() => false)) || null, {
        limitMs: 600_000,
        everyMs: 5000,
        saw: readStatus,
      })

    test('loses no write and advises no restore, although the only member has a new address', async () => {
      const [one, two, three] = ['one', 'two', 'three'].map((name) => site.tour.lab.host(name))
      // `drover up` has made it an agent.
      await changeSpec(site, 'agents: { names: [one] }')
      const problems = await site.judge(async () => {
        await changeSpec(site, 'servers: { names: [two, three], accept: { even: a test } }', '--yes')
        await three.powerCut()
        expect(await etcdVotersOn(two)).toEqual(['two'])

        // The coordinator is on `one`, and must find etcd down when it starts.
        await two.must('systemctl mask --runtime k3s && systemctl stop k3s')
        await waitFor('the outage', async () => /two +server .* stopped/.test(await readStatus()))
        await Promise.all([one.powerCut(), two.powerCut()])
        await router.assign({ two: NEW })
        await Promise.all([one.boot(), two.boot()])
        await waitForLease(two, NEW)
        await waitFor('the advice', async () => (await readStatus()).includes(`two has ${NEW}`))
        const status = (await site.type('drover status home || true')).replaceAll(/\s+/g, ' ')
        expect(status).toContain('with all its data, run drover apply home')
        expect(status).not.toContain('drover restore')

        await site.type('drover apply home --yes')
        await waitFor('the API', async () => (await etcdVotersOn(two)).includes('two'))
        await three.boot()
        await waitFor('the growth', async () => (await etcdVotersOn(two)).length === 2)
        await site.tour.type('drover kubeconfig home --merge')
        await waitFor('a healthy cluster', async () => (await readStatus()).includes('home is healthy'))
      })
      expect(problems).toEqual([])
    }, 1_800_000)
  },
)
