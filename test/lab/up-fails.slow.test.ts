import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { BROKEN_RUNTIME_CONFIG, breakRuntime, refusePulls } from './faults/runtime-faults.ts'
import { K3S_PRELOAD_FOLDER } from './host-extras.ts'
import { skipOrFail } from './skip-or-fail.ts'

const { K3S_BIN = '', K3S_IMAGES = '' } = process.env
const lacksK3s = K3S_BIN === '' || !existsSync(join(K3S_IMAGES, 'coredns.tar'))
if (lacksK3s)
  process.stdout.write('up-fails: skipped, because it needs K3S_BIN, and coredns.tar in K3S_IMAGES\n')

const specOf = (version: string): string => `cluster: home
k3s: { version: ${version} }
servers: { names: [one] }
volumeBackups: false
options: { disable: [local-storage, metrics-server, servicelb, traefik] }`

// One host starts with both faults, and each test removes one.
describe.skipIf(skipOrFail() || lacksK3s)('drover up while no pod can start', { timeout: 1_200_000 }, () => {
  let tour: QuickStart
  const onHost = (script: string): Promise<string> => tour.lab.host('one').must(script)
  const typeForCode = (line: string): Promise<string> =>
    tour.type(`code=0; ${line} 2>&1 || code=$?; echo "exit code $code"`)
  const up = (): Promise<string> => typeForCode(`${tour.blocks.up.trim()} --yes`)

  /** Returns the error of a failed `drover up`, and what the status and the doctor say afterwards. */
  const explainFailure = async (): Promise<readonly string[]> => {
    const output = await up()
    expect(output).toMatch(/^drover: home isn't ready\. [^]*exit code 3/m)
    expect(output).not.toMatch(/home is (?:up|ready)/)
    const error = output.slice(output.indexOf("drover: home isn't ready"))
    return [error, await typeForCode('drover status home'), await typeForCode('drover doctor home')]
  }

  beforeAll(async () => {
    tour = await openQuickStart({ name: 'up-fails', hosts: [{ name: 'one' }] })
    await onHost(`mv ${K3S_PRELOAD_FOLDER}/agent/images/coredns.tar /root`)
    await onHost(breakRuntime(K3S_PRELOAD_FOLDER))
    await onHost(refusePulls(K3S_PRELOAD_FOLDER, 'docker.io'))
    await tour.type(tour.blocks.install)
    await tour.type(`cat >home.yaml <<'END'\n${specOf(tour.k3s.version)}\nEND`)
  }, 900_000)
  afterAll(() => tour.close())

  test("a runtime that can't start sandboxes fails it with the kubelet's event, and kubectl works", async () => {
    for (const text of await explainFailure())
      expect(text).toMatch(
        /coredns can't start, because its sandbox[^]*FailedCreatePodSandBox: .*broken-runc/,
      )
    expect(await tour.type('kubectl get nodes')).toMatch(/^one +Ready/m)
  })

  test("a registry that refuses fails it with the registry's answer", async () => {
    await onHost(`rm ${K3S_PRELOAD_FOLDER}/${BROKEN_RUNTIME_CONFIG} ${K3S_LAYOUT.data}/${BROKEN_RUNTIME_CONFIG}
      systemctl restart k3s`)
    for (const text of await explainFailure())
      expect(text).toMatch(/coredns can't start, because its image[^]*ImagePullBackOff: .*403 Forbidden/)
  })

  test('with the image, the same command succeeds once CoreDNS is ready', async () => {
    await onHost(`mv /root/coredns.tar ${K3S_PRELOAD_FOLDER}/agent/images; systemctl restart k3s`)
    expect(await up()).toMatch(/home is up: 1\/1 nodes Ready[^]*exit code 0/)
    expect(await tour.type('kubectl -n kube-system get deployment coredns')).toMatch(/^coredns +1\/1/m)
  })
})
