import { expect, it } from 'vitest'
import { aptUpgradeCommand, dnfUpgradeCommand } from './package-commands.ts'
import {
  changedPackages,
  isKernelOrFirmware,
  parseAptUpgrades,
  parseFailureCause,
  parseLockFailure,
  parseLockWait,
  parsePackagesNewerIn,
  parseSecuritySources,
  parseVendorSources,
} from './package-output.ts'

it.each([
  [
    'E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 812 (unattended-upgr)',
    { pid: 812 },
  ],
  ['dpkg: error: dpkg frontend lock was locked by another process with pid 77', { pid: 77 }],
  ['dpkg: error: dpkg frontend lock is locked by another process', { pid: null }],
  ['RPMDB already locked by 4021', { pid: 4021 }],
  ['System management is locked by the application with pid 9 (zypper).', { pid: 9 }],
  ['E: Unable to locate package lock', null],
])('the lock failure in "%s" is %j', (line, lock) => expect(parseLockFailure(['first', line])).toEqual(lock))

it.each([
  [
    ['dpkg: error processing package a (--configure):', ' exit status 1', 'E: Sub-process failed'],
    'dpkg: error processing package a (--configure): exit status 1',
  ],
  [['Reading…', 'E: No space left', 'x.service: Main process exited'], 'E: No space left'],
  [
    ['Failed to resolve the transaction:', 'No match for argument: a', 'x.service: Main process exited'],
    'Failed to resolve the transaction: No match for argument: a',
  ],
  [['Unpacking a'], 'it was stopped'],
])('the cause in %j is "%s"', (lines, cause) => expect(parseFailureCause(lines)).toBe(cause))

it("apt's simulation gives the upgraded packages, without new ones", () =>
  expect(
    parseAptUpgrades(`Inst libc6:i386 [2.36-9] (2.36-9+deb12u4 Debian:12.5/stable [i386]) []
Inst linux-image-6.1.0-28-amd64 (6.1.119-1 Debian-Security:12/stable-security [amd64])
Inst g++ [4:12] (4:12.2 Debian:12.5/stable [amd64])
Conf g++ (4:12.2 Debian:12.5/stable [amd64])`),
  ).toEqual(['libc6:i386', 'g++']))

it('a security update counts even if the updates suite has a newer version, but not once it is installed', () => {
  const [security, updates] = ['security', 'updates'].map(
    (suite) => `http://mirror jammy-${suite}/main amd64 Packages`,
  )
  const sources = parseSecuritySources(`Package files:
 100 /var/lib/dpkg/status
     release a=now
 500 ${String(security)}
     release v=22.04,o=Ubuntu,a=jammy-security,n=jammy,l=Ubuntu,c=main,b=amd64
 500 ${String(updates)}
     release v=22.04,o=Ubuntu,a=jammy-updates,n=jammy,l=Ubuntu,c=main,b=amd64
`)
  const policyOf = (name: string, mark: string): string => `${name}:
  Version table:
     3 500
        500 ${String(updates)}
 ${mark} 2 500
        500 ${String(security)}
`
  const policy = `${policyOf('behind', '   ')} *** 1 100\n${policyOf('patched', '***')}`
  expect(parsePackagesNewerIn(policy, sources)).toEqual(['behind'])
})

it.each([
  ['a\t1\nlibc6:amd64\t1\n', 'a\t1\nlibc6:amd64\t2\nlibc6:i386\t2\n', ['libc6']],
  ['a-1-1.noarch\n', 'kernel-core-5.14.0-503.el9.x86_64\na-1-1.noarch\ngpg-pubkey-1-2\n', ['kernel-core']],
])('the changes from %j to %j are %j', (before, after, names) =>
  expect(changedPackages(before, after)).toEqual(names),
)

it("Drover's own package is never updated", () => {
  expect(aptUpgradeCommand(['drover'])).toBeNull()
  expect(aptUpgradeCommand(['curl', 'drover'])?.command.slice(-2)).toEqual(['--only-upgrade', 'curl'])
  expect(dnfUpgradeCommand('security').command.slice(-3)).toEqual([
    '--exclude=drover',
    'upgrade',
    '--security',
  ])
  expect(dnfUpgradeCommand('all').command.at(-1)).toBe('upgrade')
})

it("a Raspberry Pi's kernel and firmware come from a publisher without a security suite", () => {
  const policy = ` 500 debian
     release o=Debian,a=stable
 500 fixes
     release o=Debian,a=stable-security
 500 pi
     release o=Raspberry Pi Foundation,a=stable,n=trixie
`
  expect([...parseVendorSources(policy)]).toEqual(['pi'])
  const wanted = ['linux-image-rpi-2712', 'raspi-firmware', 'raspberrypi-kernel']
  expect([...wanted, 'raspi-config', 'chromium'].filter(isKernelOrFirmware)).toEqual(wanted)
})

it('dnf 5 waits for a lock until it prints something else', () => {
  const waiting = [
    'Waiting for a lock on the system repository. The following processes are currently accessing it:',
    '77\tdnf upgrade',
  ]
  expect(parseLockWait(waiting)).toEqual({ pid: 77 })
  expect(parseLockWait([...waiting, 'Repositories loaded.'])).toBeNull()
  expect(parseLockWait([])).toBeNull()
})
