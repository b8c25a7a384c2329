import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { CollectorContext } from '../collector.ts'
import { findReleasePinnedTemplates } from './data-folder.ts'

const data = mkdtempSync(join(tmpdir(), 'drover-templates-'))
afterAll(() => rmSync(data, { recursive: true }))

it('finds only the containerd templates that hard-code a k3s release folder', async () => {
  const tools = { data } as CollectorContext
  expect(await findReleasePinnedTemplates(tools)).toEqual([])
  const folder = join(data, 'agent/etc/containerd')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'config.toml.tmpl'), '{{ template "base" . }}\n[plugins]\n')
  writeFileSync(
    join(folder, 'config-v3.toml.tmpl'),
    `bin_dirs = ["/var/lib/rancher/k3s/data/${'0a'.repeat(32)}/bin"]\n`,
  )
  expect(await findReleasePinnedTemplates(tools)).toEqual([join(folder, 'config-v3.toml.tmpl')])
})
