import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import { formatReleaseKey, signKeyRotation } from '@drover/protocol/node'
import { simSystemctl } from '../../kit/fake-host/sim-systemd.ts'
import { buildTestRelease, testReleaseKey, updateParamsOf } from '../../kit/release/agent-release.ts'

export const INSTALLED_RELEASE = buildTestRelease('0.8.0')
export const NEXT_RELEASE = buildTestRelease('0.8.1')
const NEXT_KEY = formatReleaseKey(testReleaseKey(2))

export const AGENT_STEP_PARAMS = {
  'agent.update': updateParamsOf(NEXT_RELEASE),
  'agent.rekey': { key: NEXT_KEY, rotations: [signKeyRotation(testReleaseKey(1), NEXT_KEY)] },
}

/** Leaves a host as the join command does, with the release key number 1. */
export const installAgent = (root: string): void => {
  const { id, contents } = INSTALLED_RELEASE
  const folder = `${root}${AGENT_LAYOUT.releases}/${id}`
  for (const path of [folder, `${root}/etc/drover`, `${root}/etc/systemd/system/timers.target.wants`])
    mkdirSync(path, { recursive: true })
  for (const [name, text] of Object.entries(contents))
    writeFileSync(`${folder}/${name}`, text, { mode: 0o644 })
  symlinkSync(`releases/${id}`, `${root}${AGENT_LAYOUT.current}`)
  writeFileSync(`${root}/etc/systemd/system/drover-agent.service`, contents['drover-agent.service'] ?? '', {
    mode: 0o644,
  })
  writeFileSync(`${root}${AGENT_LAYOUT.releaseKey}`, `${formatReleaseKey(testReleaseKey(1))}\n`, {
    mode: 0o644,
  })
  simSystemctl(root, 'start', AGENT_LAYOUT.unit)
}

export const AGENT_STEP_SETUP = { 'agent.update': installAgent, 'agent.rekey': installAgent }

export const fakeAgentDownload = (url: string): Uint8Array | null => NEXT_RELEASE.part(url.slice(-64)) ?? null
