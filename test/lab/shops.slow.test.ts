import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parseDocument } from 'yaml'
import { bootWithUserData, CLOUD_INIT_HOST } from './automation/cloud-init-host.ts'
import { POD_PORT, startTestPod } from './drover/pods.ts'
import { dialTcpOnce } from './drover/port-probes.ts'
import { labShopTemplate, openShops, readTemplateExample, type Shops } from './drover/shops.ts'
import { skipOrFail } from './skip-or-fail.ts'

const isReal = process.env['K3S_BIN'] !== undefined
const helm = spawnSync('sh', ['-c', 'command -v helm'], { encoding: 'utf8' }).stdout.trim()
const POLL = { timeout: 180_000, interval: 2000 }

describe.skipIf(skipOrFail())('boxes behind NAT, from a template', { timeout: 900_000 }, () => {
  let shops: Shops
  let userData = ''
  const type = (line: string): Promise<string> => shops.laptop.must(line)
  const output = async (line: string): Promise<string> => {
    const { stdout, stderr } = await shops.laptop.sh(line)
    return stdout + stderr
  }
  const plugIn = async (shop: 1 | 2, name: string): Promise<void> => {
    await bootWithUserData(await shops.addBox(shop, { name, ...CLOUD_INIT_HOST }), userData)
    await expect.poll(() => output('drover get hosts'), POLL).toMatch(new RegExp(`^${name} .*pending`, 'm'))
  }
  const apply = (text: string): Promise<string> =>
    type(`drover apply -f ${shops.site.spec('shops', text)} --yes --wait --wave-wait 0`)
  const settingsOf = (cluster: string): Promise<string> =>
    type(`kubectl --context ${cluster} get configmap shop -o 'jsonpath={.data.number} {.data.currency}'`)
  const expectBoxes = (...rows: string[]) =>
    expect
      .poll(() => output('drover describe template shops'), POLL)
      .toMatch(new RegExp(rows.map((row) => row.replaceAll(' ', ' +')).join('.*\n')))

  beforeAll(async () => {
    shops = await openShops('shops')
    const example = readTemplateExample('user-data.yaml')
    const line = (await type(/drover join-command.*/.exec(example)?.[0] ?? '')).trim()
    userData = example.replace('JOIN_COMMAND', () => line)
  }, 1_200_000)
  afterAll(() => shops.site.close())

  test('each box gets its own cluster once it is admitted, and nothing before', async () => {
    await Promise.all([plugIn(1, 'box-1'), plugIn(2, 'box-2')])
    await type('printf k3y | drover secret set payment-key --template shops')
    await apply(labShopTemplate())
    await type('drover label host box-1 shop=1; drover label host box-2 shop=002 currency=CHF')
    await expectBoxes("box-1 - - waiting: it isn't admitted yet")
    expect(await output('drover ssh root@box-1 true')).toContain('box-1 is pending')

    await type('drover approve host -l role=shop --yes')
    await expectBoxes('shop-1 box-1 1 healthy current', 'shop-002 box-2 1 healthy current')
  })

  test('kubectl reaches both through the relay, also with a personal kubeconfig', async () => {
    const { lab } = shops.site
    for (const port of [22, 6443])
      expect(await dialTcpOnce(lab.admin, lab.host('box-1').address, port)).not.toBe('open')
    await type('drover kubeconfig shop-002 --merge; drover kubeconfig shop-1 --merge')
    expect(await type('kubectl --context shop-002 get nodes')).toMatch(/^box-2 +Ready/m)
    expect([await settingsOf('shop-1'), await settingsOf('shop-002')]).toEqual(['1 EUR', '002 CHF'])
    // The stand-in doesn't convert stringData.
    const read = isReal ? "{.data.key}' | base64 -d" : "{.stringData.key}'"
    expect(await type(`kubectl get secret payment -o 'jsonpath=${read}`)).toBe('k3y')

    await type('drover kubeconfig shop-1 --role view --user ben --merge --to ben.yaml')
    expect(await type('KUBECONFIG=ben.yaml kubectl get nodes')).toMatch(/^box-1 +Ready/m)
    expect(await output('KUBECONFIG=ben.yaml kubectl get secrets')).toMatch(/forbidden/i)
  })

  test.runIf(isReal)('exec, cp, port-forward and a quiet watch work (needs a real k3s)', async () => {
    const box = shops.site.lab.host('box-1')
    await startTestPod({ on: box, server: box, isReal, index: 0, hostPorts: [] })
    expect(await type('echo hello | kubectl exec -i web-box-1 -- cat')).toBe('hello\n')
    await type(`head -c 30000000 /dev/urandom >data; kubectl cp data web-box-1:/data
      kubectl port-forward web-box-1 18080:${String(POD_PORT)} >/dev/null & trap "kill $!" EXIT
      curl -sS --retry 20 --retry-connrefused --retry-delay 1 http://127.0.0.1:18080/data | cmp - data`)
    // Without pings, the relay would drop a stream after a minute.
    expect(await type("kubectl exec web-box-1 -- sh -c 'sleep 75; echo awake'")).toBe('awake\n')
  })

  test.runIf(isReal && helm !== '')('Helm installs a chart (needs a real k3s and helm)', async () => {
    await type(`mkdir -p till/templates; printf 'apiVersion: v2\\nname: till\\nversion: 1.0.0\\n' >till/Chart.yaml
      echo '{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "till" } }' >till/templates/till.yaml
      ${helm} install till ./till`)
    expect(await type('kubectl get configmap till -o name')).toBe('configmap/till\n')
  })

  test("ssh and scp work, keep the command's exit code, and stop when the host forbids them", async () => {
    expect(await shops.laptop.sh("drover ssh root@box-2 'hostname; exit 7'")).toMatchObject({
      code: 7,
      stdout: 'box-2\n',
      stderr: '',
    })
    await type(`head -c 30000000 /dev/urandom >sent
      scp -F .ssh/config sent root@box-1.drover:/var/tmp/file
      scp -F .ssh/config root@box-1.drover:/var/tmp/file received; cmp sent received`)
    expect(await type('echo input | ssh root@box-1.drover cat')).toBe('input\n')

    const box = shops.site.lab.host('box-2')
    await expect.poll(() => box.must('ss -tnH "( sport = :22 or dport = :22 )"'), POLL).toBe('')
    await box.must('rm /etc/drover/policy.json')
    expect(await output('drover ssh root@box-2 true')).toContain("doesn't set relay.ssh to true")
  })

  test('a change reaches a box that was off, and a drain leaves a cluster current', async () => {
    const box = shops.site.lab.host('box-2')
    await box.powerCut()
    await expectBoxes('shop-002 box-2 1 offline')
    await expect.poll(() => output('drover status'), POLL).toContain('No alert before')
    await apply(labShopTemplate().replace(':-EUR', ':-GBP').replace('number: ', 'number: no-'))
    await expectBoxes('shop-1 box-1 2 healthy current', 'shop-002 box-2 1 offline behind')
    await box.boot()
    await expectBoxes('shop-002 box-2 2 healthy current')
    await expect.poll(() => settingsOf('shop-002'), POLL).toBe('no-002 CHF')

    await type('drover drain box-2 --yes --wait')
    await expectBoxes('shop-002 box-2 2 [a-z]+ current')
    await box.powerCut()
  })

  test("a new box takes a dead one's place, with its data and the same kubectl context", async () => {
    await type('kubectl create configmap sales; drover snapshot create shop-1 --wait')
    await expect.poll(() => output('drover get snapshots shop-1'), POLL).toMatch(/manual-.*coordinator/)
    await shops.site.lab.host('box-1').powerCut()
    await plugIn(1, 'box-3')
    await expectBoxes('shop-1 box-1 2 offline')
    await type('drover replace host box-1 --with box-3 --yes --wait')
    await expectBoxes('shop-1 box-3 2 healthy current')
    await expect.poll(() => output('kubectl get configmap sales -o name'), POLL).toBe('configmap/sales\n')
    await type('drover delete host box-1 --yes')
  })

  test("a box that is off during an add-on's hand-over keeps its objects", async () => {
    const template = parseDocument(labShopTemplate())
    template.set('addons', [{ name: 'shop-settings', managed: false }])
    await apply(template.toString())
    template.delete('addons')
    const file = shops.site.spec('shops', template.toString())
    expect(await shops.laptop.sh(`drover apply -f ${file} --yes`)).toMatchObject({
      code: 3,
      stdout: expect.stringContaining("shop-settings hasn't reached shop-002") as string,
    })

    await shops.site.lab.host('box-2').boot()
    await expectBoxes('shop-002 box-2 3 [a-z]+ current')
    await type('drover uncordon box-2 --yes --wait')
    await apply(template.toString())
    await expectBoxes('shop-002 box-2 4 healthy current')
    expect([await settingsOf('shop-1'), await settingsOf('shop-002')]).toEqual(['no-1 GBP', 'no-002 CHF'])
  })
})
