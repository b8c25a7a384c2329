import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readTmpfsUsageAt } from './run-folder.ts'

const run = mkdtempSync(join(tmpdir(), 'drover-run-'))
afterAll(() => rmSync(run, { recursive: true }))

/** Adds a pod's container with a runc log of the given size. */
const addContainer = (pod: string, mb: number): void => {
  const folder = join(run, 'k3s/containerd/io.containerd.runtime.v2.task/k8s.io', pod)
  mkdirSync(folder, { recursive: true })
  const annotations = {
    'io.kubernetes.cri.container-type': 'container',
    'io.kubernetes.cri.sandbox-name': pod,
    'io.kubernetes.cri.sandbox-namespace': 'shop',
  }
  writeFileSync(join(folder, 'config.json'), JSON.stringify({ ociVersion: '1.2.0', annotations }))
  writeFileSync(join(folder, 'log.json'), '')
  truncateSync(join(folder, 'log.json'), mb * 1_048_576)
}

it('reports the free space in /run and the pod with the largest runc log', async () => {
  const bare = await readTmpfsUsageAt(run)
  expect(bare.log).toBeUndefined()
  expect(bare.mb).toBeGreaterThan(0)
  expect(bare.freeMb).toBeLessThanOrEqual(bare.mb)
  addContainer('quiet', 0)
  expect((await readTmpfsUsageAt(run)).log).toBeUndefined()
  addContainer('web-0', 3)
  addContainer('db-0', 7)
  expect((await readTmpfsUsageAt(run)).log).toEqual({ pod: 'shop/db-0', mb: 7 })
})
