import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { runOrThrow } from './command.ts'
import {
  installOnLaptop,
  IS_REAL_K3S,
  openWalkthrough,
  skipWalkthrough,
  type Walkthrough,
} from './drover/walkthrough.ts'

const POLL = { timeout: 300_000, interval: 3000 }

describe.skipIf(skipWalkthrough('home-lab'))('the home lab walkthrough', { timeout: 1_800_000 }, () => {
  let reader: Walkthrough

  beforeAll(async () => {
    const hosts = ['one', 'two', 'three'].map((name) => ({ name }))
    reader = await openWalkthrough({ page: 'home-lab.md', name: 'home-lab', hosts })
    await runOrThrow([
      'git',
      'init',
      '--bare',
      '-b',
      'main',
      join(reader.internet.folder, 'git/you/home.git'),
    ])
    await reader.type('git config --global user.name Reader; git config --global user.email reader@lab.test')
  }, 1_200_000)
  afterAll(() => reader.close())

  test('three bare machines become a cluster, which sends a test alert', async () => {
    await reader.follow('1. Install the command')
    expect(await reader.follow('2. Create the cluster')).toContain('home is up: 3/3 nodes Ready')
    expect(reader.alerts()).toMatch(/test/i)
  })

  test.runIf(IS_REAL_K3S)('the application answers, also while a machine is off', async () => {
    await reader.follow('3. Run an application')
    await reader.lab.host('three').powerCut()
    await reader.follow('4. Pull a plug')
    await expect.poll(reader.alerts, POLL).toMatch(/three .*down/)
    await reader.lab.host('three').boot()
    await reader.follow('5. Plug it in again')
  })

  test.runIf(IS_REAL_K3S)('Flux takes the application over, and none of its pods restarts', async () => {
    const readPods = () => reader.type("kubectl get pods -n whoami -o 'jsonpath={.items[*].metadata.uid}'")
    const before = (await readPods()).split(' ')
    installOnLaptop(reader, 'flux')
    await reader.follow('6. Hand the application over to Flux')
    expect((await readPods()).split(' ')).toEqual(expect.arrayContaining(before))
    expect(await reader.type("kubectl get deployment whoami -n whoami -o 'jsonpath={.spec.replicas}'")).toBe(
      '3',
    )
    await reader.follow('7. Prove that the backups restore')
    expect(reader.remainingSections()).toEqual([])
  })
})
