import type { Command } from './command.ts'

/**
 * Sets the k3s version that a release channel (`stable`, `latest`, `v1.36`) resolves to. `none` makes the
 * lookup fail.
 */
export const releaseCommand: Command = {
  name: 'release',
  example: 'release stable v1.36.2+k3s1',
  run: (world, { words: [word = '', version = 'none'] }) => {
    if (version === 'none') world.releases.delete(word)
    else world.releases.set(word, version)
    return ''
  },
}
