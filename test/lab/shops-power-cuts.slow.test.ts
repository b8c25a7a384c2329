import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { labShopTemplate, openShops, type Shops } from './drover/shops.ts'
import { skipOrFail } from './skip-or-fail.ts'

const POLL = { timeout: 900_000, interval: 5000 }

describe.skipIf(skipOrFail())(
  'one of two boxes is switched off while k3s starts',
  { timeout: 1_500_000 },
  () => {
    let shops: Shops
    const type = (line: string): Promise<string> => shops.laptop.must(line)
    const apply = (text: string): Promise<string> =>
      type(`drover apply -f ${shops.site.spec('shops', text)} --yes --wave-wait 0`)

    /** The box stays off until its status has this text. A run gives up on the start after 12 minutes. */
    const interruptStart = async (until: string): Promise<void> => {
      const box = shops.site.lab.host('box-2')
      await expect
        .poll(() => box.must('systemctl is-active k3s || true'), { ...POLL, interval: 100 })
        .toBe('activating\n')
      await box.powerCut()
      await expect.poll(() => type('drover status shop-2'), POLL).toContain(until)
      await box.boot()
    }
    const expectRevision = (revision: number) =>
      expect
        .poll(() => type('drover describe template shops'), POLL)
        .toMatch(new RegExp(`(?:shop-\\d +box-\\d +${String(revision)} +healthy +current\n){2}`))

    beforeAll(async () => {
      shops = await openShops('shop-cuts')
      for (const shop of [1, 2] as const) {
        const box = await shops.addBox(shop, { name: `box-${String(shop)}` })
        await box.must(
          await type(`drover join-command --quiet --label role=shop --label shop=${String(shop)}`),
        )
      }
      await type('printf k3y | drover secret set payment-key --template shops')
      await apply(labShopTemplate())
    }, 1_200_000)
    afterAll(() => shops.site.close())

    test('its first installation finishes without a command', async () => {
      await type('drover approve host -l role=shop --yes')
      await interruptStart('gave up waiting')
      await expectRevision(1)
      expect(await type('drover status shop-2')).toMatch(/^shop-2 is healthy/)
    })

    test('a change finishes without a command, and so does its rollout', async () => {
      await type("drover kubeconfig shop-2 --merge; drover label host box-2 'currency=Swiss francs'")
      await apply(labShopTemplate().replace('options: { ', 'options: { kubelet-arg: [max-pods=150], '))
      await interruptStart('have been unreachable')
      await expectRevision(2)
      await expect.poll(() => type('drover get rollouts'), POLL).not.toMatch(/running|stopped|postponed/)
      expect(await type("kubectl get configmap shop -o 'jsonpath={.data.currency}'")).toBe('Swiss francs')
    })

    test("a canary that is shut down cleanly in its waiting time doesn't stop the rollout", async () => {
      const file = shops.site.spec('shops', `${labShopTemplate()}shutdownGraceSeconds: 30\n`)
      await type(`drover apply -f ${file} --yes --canary shop-2 --wave-wait 30s`)
      await expect.poll(() => type('drover rollout status -o json'), POLL).toMatch(/"state": ?"watching"/)
      const box = shops.site.lab.host('box-2')
      await box.shutdown()
      await expect.poll(() => type('drover status'), POLL).toContain('waits for its canary')
      await box.boot()
      await expectRevision(3)
    })
  },
)
