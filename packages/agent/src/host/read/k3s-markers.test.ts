import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DROVER_LAYOUT, k3sUnitFileOf } from '@drover/protocol'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { afterAll, expect, it } from 'vitest'
import { renderK3sUnit } from '../../core/k3s/install/unit.ts'
import { k3sSettingsDigest } from './k3s-markers.ts'

const root = mkdtempSync(join(tmpdir(), 'drover-marks-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const digestWith = async (unit: string): Promise<string> => {
  const path = `${root}${k3sUnitFileOf('agent')}`
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, unit)
  return k3sSettingsDigest(createFakeHost({ root }), 'agent')
}

it("a k3s unit from Drover's first release gives the current settings digest, so k3s isn't restarted", async () => {
  const now = renderK3sUnit('agent')
  const released = now.replace(
    /^ExecStartPost=.*$/m,
    `ExecStartPost=/usr/bin/touch ${DROVER_LAYOUT.wasActive}`,
  )
  expect(released).not.toBe(now)
  expect(await digestWith(now)).toBe(await digestWith(released))
  expect(await digestWith(now.replace('KillMode=process', 'KillMode=mixed'))).not.toBe(await digestWith(now))
})
