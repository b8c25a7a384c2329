import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { CollectorContext } from '../collector.ts'
import { readEditedManifests } from './data-folder.ts'

const data = mkdtempSync(join(tmpdir(), 'drover-manifests-'))
afterAll(() => rmSync(data, { recursive: true }))
const folder = join(data, 'server/manifests')
const START = Date.parse('2026-12-20T03:00:00Z') / 1000

/** Writes a manifest dated the given number of seconds after k3s started. */
const write = (name: string, after: number): void => {
  writeFileSync(join(folder, name), 'kind: List\n')
  utimesSync(join(folder, name), START + after, START + after)
}

it('a bundled k3s manifest counts as edited when its modification time differs from the rest', async () => {
  const tools = { data } as CollectorContext
  expect(await readEditedManifests(tools)).toEqual([])
  mkdirSync(join(folder, 'metrics-server'), { recursive: true })
  const names = ['ccm', 'coredns', 'metrics-server/auth-reader', 'rolebindings', 'runtimes', 'traefik']
  for (const [at, name] of names.entries()) write(`${name}.yaml`, at / 10)
  write('people.yaml', 90_000)
  expect(await readEditedManifests(tools)).toEqual([])
  write('coredns.yaml', 90_000)
  // Copied from elsewhere with its timestamp preserved.
  write('traefik.yaml', -90_000)
  expect(await readEditedManifests(tools)).toEqual(['coredns.yaml', 'traefik.yaml'])
  write('traefik.yaml.skip', 0)
  expect(await readEditedManifests(tools)).toEqual(['coredns.yaml'])
})
