import { describe, expect, it } from 'vitest'
import {
  hasReplacedLibc,
  kernelRebootReason,
  markerRebootReasons,
  needsRebootAfterUpdate,
} from './reboot-reasons.ts'

const reasonFor = (running: string, other: string, times = {}): string | null =>
  kernelRebootReason({
    running,
    bootedAt: 100,
    bootFiles: ['grub', `vmlinuz-${running}`, `vmlinuz-${other}`, 'config-99.0.0', 'vmlinuz.old'],
    bootFolderChangedAt: 200,
    runningImageChangedAt: 50,
    ...times,
  })

describe('the kernel', () => {
  it.each([
    ['6.1.0-9-amd64', '6.1.0-28-amd64'],
    ['6.12.43+deb13-amd64', '6.12.48+deb13-amd64'],
    ['6.12.90+deb13-amd64', '6.12.90+deb13.1-amd64'],
    ['6.12.74+deb13-amd64', '6.12.74+deb13+1-amd64'],
    ['6.12.90+deb13.2-cloud-arm64', '6.12.91+deb13-cloud-arm64'],
    ['6.12.43+deb12-amd64', '6.12.43+deb13-amd64'],
    ['6.1.0-0.deb11.9-amd64', '6.1.0-0.deb11.21-amd64'],
    ['5.10.0-0.bpo.9-amd64', '5.10.0-0.bpo.12-amd64'],
    ['5.14.0-427.13.1.el9_4.0.1.x86_64', '5.14.0-427.13.1.el9_4.0.2.x86_64'],
    ['6.8.0-51-generic', '6.11.0-17-generic'],
    ['5.14.0-427.42.1.el9_4.x86_64', '5.14.0-503.14.1.el9_5.x86_64'],
    ['5.14.0-503.el9.x86_64', '5.14.0-503.14.1.el9_5.x86_64'],
    ['4.18.0-513.5.1.el8_9.x86_64', '4.18.0-513.5.1.el8_9.1.x86_64'],
    ['6.6.51+rpt-rpi-v8', '6.6.62+rpt-rpi-v8'],
  ])('%s needs a reboot once %s is installed, but not the other way round', (running, newer) => {
    expect(reasonFor(running, newer)).toBe(`kernel ${newer} is installed, and ${running} is running`)
    expect(reasonFor(newer, running)).toBeNull()
  })

  it.each([
    ['6.6.51+rpt-rpi-v8', '6.6.51+rpt-rpi-2712'],
    ['6.1.0-28-amd64', '6.1.0-28-cloud-amd64'],
    ['6.12.90+deb13.1-arm64', '6.12.90+deb13.1-arm64-16k'],
    ['5.14.0-503.el9.x86_64', '0-rescue-9f2c41'],
    ['6.1.0-28-amd64', '6.1.0-29-amd64.dpkg-new'],
  ])('%s needs no reboot for %s', (running, other) => expect(reasonFor(running, other)).toBeNull())

  it('a newer kernel that was there at boot needs no reboot, because the host chose another', () =>
    expect(reasonFor('6.1.0-9-amd64', '6.1.0-28-amd64', { bootFolderChangedAt: 90 })).toBeNull())

  it('a running kernel whose image was replaced needs a reboot', () =>
    expect(reasonFor('6.1.0-9-amd64', '6.1.0-8-amd64', { runningImageChangedAt: 150 })).toBe(
      'kernel 6.1.0-9-amd64 was updated',
    ))
})

it.each([
  ['', ['/run/reboot-required exists']],
  ['libc6\r\ndbus\nlibc6\n\u001B[2J\n', ['libc6 was updated', 'dbus was updated']],
])('the marker with the packages %j gives each reason once', (packages, reasons) =>
  expect(markerRebootReasons(packages)).toEqual(reasons),
)

it('only core packages need a reboot after an update', () =>
  expect(['glibc', 'glibc-langpack-en', 'systemd', 'curl'].filter(needsRebootAfterUpdate)).toEqual([
    'glibc',
    'systemd',
  ]))

it.each([
  ['/usr/lib64/libc.so.6 (deleted)', true],
  ['/usr/lib64/libc-2.28.so;6744a1f2 (deleted)', true],
  ['/usr/lib64/libc.so.6', false],
  ['/usr/lib64/libcap.so.2 (deleted)', false],
])('a map of %s shows a replaced libc: %s', (path, expected) =>
  expect(hasReplacedLibc(`7f00-7f28 r--p 00000000 fd:00 42   ${path}\n`)).toBe(expected),
)
