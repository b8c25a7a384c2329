import { describe, expect, it } from 'vitest'
import { laterSysctlFiles, findSysctlOverrides } from './sysctl.ts'

describe('laterSysctlFiles', () => {
  it("laterSysctlFiles lists the sysctl.d files that sort after Drover's, each name only once", () => {
    const names = [
      ['10-early.conf', '90-drover.conf', '99-sysctl.conf', '95-notes.txt'],
      ['95-run.conf'],
      [],
      ['90-drover.conf', '91-vendor.conf', '99-sysctl.conf', '50-default.conf'],
      ['91-vendor.conf'],
    ]
    expect(laterSysctlFiles(names)).toEqual([
      '/usr/lib/sysctl.d/91-vendor.conf',
      '/run/sysctl.d/95-run.conf',
      '/etc/sysctl.d/99-sysctl.conf',
      '/etc/sysctl.conf',
    ])
  })

  it("the files that can override Drover's sysctls always include /etc/sysctl.conf", () =>
    expect(laterSysctlFiles([])).toEqual(['/etc/sysctl.conf']))
})

describe('findSysctlOverrides', () => {
  it('returns the last override of each sysctl that Drover manages', () => {
    const files = [
      {
        file: '/etc/sysctl.d/91-a.conf',
        text: 'kernel.panic = 60\nnet.ipv4.ip_forward = 1\nvm.panic_on_oom = 1\n',
      },
      { file: '/etc/sysctl.conf', text: 'kernel/panic=0\n' },
    ]
    expect(findSysctlOverrides(files)).toEqual({
      'vm.panic_on_oom': { file: '/etc/sysctl.d/91-a.conf', value: '1' },
      'kernel.panic': { file: '/etc/sysctl.conf', value: '0' },
    })
    expect(findSysctlOverrides([])).toEqual({})
  })
})
