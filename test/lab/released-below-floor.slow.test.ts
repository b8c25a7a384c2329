import { expect, test } from 'vitest'
import { upgradeReleasedCoordinator } from './install/released-programs.ts'
import { skipOrFail } from './skip-or-fail.ts'

/** 0.31.2, whose Drover agent has capability 24. */
const BELOW_FLOOR = 'f9347dec'
const POLL = { timeout: 180_000, interval: 2000 }

test.skipIf(skipOrFail())(
  'a released Drover agent below the floor connects, is named, and updates itself without restarting k3s',
  { timeout: 1_200_000 },
  async () => {
    const { lab, one } = await upgradeReleasedCoordinator(BELOW_FLOOR)
    const drover = (line: string) => one.sh(`drover ${line}`, { timeoutMs: 600_000 })
    const outputOf = async (line: string): Promise<string> => {
      const { stdout, stderr } = await drover(line)
      return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ')
    }
    const updateStates = async (): Promise<readonly string[]> => {
      const { stdout } = await drover('upgrade agents --release new --dry-run -o json')
      return (JSON.parse(stdout) as { hosts: { state: string }[] }).hosts.map(({ state }) => state)
    }
    const readK3sPid = () => one.must('systemctl show -p MainPID --value k3s')
    const k3sPid = await readK3sPid()

    await expect.poll(updateStates, POLL).toEqual(['ready', 'ready'])
    expect(await outputOf('status home')).toMatch(/on one is older than 0\.41\.0.*drover upgrade agents/)
    expect(await outputOf('describe host two')).toContain('on two is older than 0.41.0')
    expect(await outputOf('reboot one --dry-run')).toContain('on one is older than 0.41.0')

    expect(await drover('upgrade agents --release new --yes --wave-wait 0 --wait')).toMatchObject({ code: 0 })
    const version = await one.readFile('/root/new/VERSION')
    for (const host of lab.hosts()) expect(await host.readFile('/opt/drover/current/VERSION')).toBe(version)
    await expect.poll(updateStates, POLL).toEqual(['current', 'current'])
    await expect.poll(() => outputOf('status home'), POLL).not.toContain('older than')
    expect(await drover('snapshot create home --wait')).toMatchObject({ code: 0 })
    expect(await readK3sPid()).toBe(k3sPid)
  },
)
