import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { renderKillallScript } from './killall-script.ts'
import { renderUninstallScript } from './uninstall-script.ts'
import { DROVER_FILE_HEADER, renderK3sUnit, hasDroverHeader } from './unit.ts'

const SCRIPTS = {
  'k3s-killall.sh': renderKillallScript(),
  'k3s-uninstall.sh': renderUninstallScript('server'),
  'k3s-agent-uninstall.sh': renderUninstallScript('agent'),
}

describe.each(Object.entries(SCRIPTS))('generated script %s', (_name, text) => {
  it("each generated k3s killall or uninstall script is valid POSIX sh and has Drover's header", () => {
    expect(spawnSync('sh', ['-n'], { input: text }).status).toBe(0)
    expect(text.startsWith(`#!/bin/sh\n${DROVER_FILE_HEADER}\n`)).toBe(true)
    expect(hasDroverHeader(text)).toBe(true)
  })

  it('each generated k3s killall or uninstall script passes shellcheck', (context) => {
    const checked = spawnSync('shellcheck', ['-s', 'sh', '-'], { input: text, encoding: 'utf8' })
    context.skip(checked.error !== undefined, "shellcheck isn't installed")
    expect(checked.stdout).toBe('')
  })
})

describe('k3s systemd unit', () => {
  it.each([
    ['server', 'k3s server', 'k3s.service.env'],
    ['agent', 'k3s agent', 'k3s-agent.service.env'],
  ] as const)('the systemd unit of a k3s %s has the standard k3s settings', (role, command, env) => {
    const unit = renderK3sUnit(role)
    expect(unit).toContain(`\nExecStart=/usr/local/bin/${command}\n`)
    expect(unit).toContain(`\nEnvironmentFile=-/etc/systemd/system/${env}\n`)
    for (const setting of [
      'Type=notify',
      'KillMode=process',
      'Delegate=yes',
      'Restart=always',
      'RestartSec=5s',
      'TimeoutStartSec=0',
      'LimitNOFILE=1048576',
      'TasksMax=infinity',
    ]) {
      expect(unit.split('\n')).toContain(setting)
    }
    expect(unit).toContain("\nExecStartPost=/bin/sh -c 'touch /var/lib/drover/k3s-was-active'\n")
  })

  it("a systemd unit without Drover's header isn't treated as written by Drover", () => {
    expect(hasDroverHeader('[Unit]\nDescription=Lightweight Kubernetes\n')).toBe(false)
  })
})
