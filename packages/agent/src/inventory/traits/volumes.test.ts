import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { CollectorContext } from '../collector.ts'
import { readLocalPathVolumes } from './data-folder.ts'

const data = mkdtempSync(join(tmpdir(), 'drover-volumes-'))
afterAll(() => rmSync(data, { recursive: true }))
const tools = { data } as CollectorContext
const UID = '0b5c7a9e-3f64-4a0e-9d5e-6d6f1c0a2b11'

const fill = (folder: string): void => {
  mkdirSync(join(data, 'storage', folder), { recursive: true })
  writeFileSync(join(data, 'storage', folder, 'file'), 'data')
}

it("non-empty local-path volumes are listed by their PersistentVolumeClaim's namespace and name", async () => {
  expect(await readLocalPathVolumes(tools)).toEqual({ count: 0, names: [] })
  fill(`pvc-${UID}_shop_data-db-0`)
  fill('by-hand')
  mkdirSync(join(data, 'storage', `pvc-${UID}_shop_empty`))
  writeFileSync(join(data, 'storage', 'file'), 'no volume')
  expect(await readLocalPathVolumes(tools)).toEqual({ count: 2, names: ['by-hand', 'shop/data-db-0'] })
})

it('counts all local-path volumes but names only the first 32', async () => {
  for (let at = 0; at < 40; at += 1) fill(`pvc-${UID}_many_claim-${String(at)}`)
  const { count, names } = await readLocalPathVolumes(tools)
  expect([count, names.length]).toEqual([42, 32])
})

it("Drover's own folders beside the volumes aren't volumes", async () => {
  const before = await readLocalPathVolumes(tools)
  for (const name of ['.shadow-15cafc69', '.restore-pvc-2']) fill(name)
  expect(await readLocalPathVolumes(tools)).toEqual(before)
})

it('two volumes of one claim are told apart by their PersistentVolumes', async () => {
  const restored = UID.replace('0b', '1c')
  for (const uid of [UID, restored]) fill(`pvc-${uid}_app_data`)
  const { names } = await readLocalPathVolumes(tools)
  expect(names.slice(0, 2)).toEqual([`app/data (pvc-${UID})`, `app/data (pvc-${restored})`])
})

it("readLocalPathVolumes throws when the local-path storage folder can't be read", async () => {
  writeFileSync(join(data, 'other'), '')
  await expect(readLocalPathVolumes({ data: join(data, 'other') } as CollectorContext)).rejects.toThrow(
    'ENOTDIR',
  )
})
