import { expect, it } from 'vitest'
import { PackageNamesSchema } from './packages.ts'

it('accepts the names of packages, and no option, file, version, pattern or removal', () => {
  const good = ['nfs-common', 'g++', 'python3.11', 'NetworkManager', 'mod_ssl']
  const bad = ['-oDebug', './a', 'a.deb', 'a.rpm', 'jq=1.6', 'lib*', 'sudo-', '@core', 'a b', 'jq\n', '']
  expect([...good, ...bad].filter((name) => PackageNamesSchema.safeParse([name]).success)).toEqual(good)
})
