import { expect, it } from 'vitest'
import { blacklistsLonghorn } from './multipath.ts'

it.each([
  ['defaults {\n  user_friendly_names yes\n}\n', false],
  ['blacklist {\n    devnode "^sd[a-z0-9]+"\n}\n', true],
  ['blacklist {\r\n\tdevice {\r\n\t\tvendor "IET"\r\n\t\tproduct "VIRTUAL-DISK"\r\n\t}\r\n}', true],
  ['blacklist {\n  devnode "^sd[a-z]{1,2}"\n}', true],
  ['blacklist {\n  devnode "^sda$"\n  devnode "(("\n}', false],
  ['blacklist {\n#  devnode "^sd[a-z0-9]+"\n}', false],
  ['blacklist_exceptions {\n  devnode "^sd[a-z0-9]+"\n}', false],
])('%j keeps multipathd away from Longhorn: %s', (config, isKeptAway) => {
  expect(blacklistsLonghorn(config)).toBe(isKeptAway)
})
