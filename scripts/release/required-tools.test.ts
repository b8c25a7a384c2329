import { expect, test } from 'vitest'
import { nativeArch } from '../package/arches.ts'
import { checkRequiredTools } from './required-tools.ts'

test('a fast, unsigned release needs only rpmbuild and strip', () => {
  expect(() =>
    checkRequiredTools({ arches: [nativeArch()], fast: true, isSigned: false }, '/nonexistent'),
  ).toThrow(/missing programs: rpmbuild, strip\..*\n {2}sudo apt install rpm binutils$/)
})

test('one apt command installs everything that a complete, signed release lacks', () => {
  expect(() =>
    checkRequiredTools({ arches: ['amd64', 'arm64'], fast: false, isSigned: true }, '/nonexistent'),
  ).toThrow(/sudo apt install rpm .*binutils-(?:aarch64|x86-64)-linux-gnu .*xz-utils gpg gpg-agent$/)
})
