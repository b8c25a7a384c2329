import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { sanitizeText } from '../sanitize-text.ts'

/** `drover delete coordinator ID|NAME|URL` */
export const forgetCoordinator = async (io: Io, argument: string): Promise<void> => {
  const client = io.client()
  const [found, other] = (await client.call('coordinator.list')).filter(({ id, name, urls }) =>
    [id, name, ...urls].includes(argument),
  )
  if (found === undefined || other !== undefined)
    throw new CliError(
      found === undefined ? 1 : 2,
      `there ${found === undefined ? 'is no coordinator' : 'are several coordinators'} called ${JSON.stringify(argument)}`,
      { remedy: 'Use its ID: drover get coordinators' },
    )
  const forgotten = await client.call('coordinator.delete', { params: { id: found.id } })
  const text = `The coordinator at ${forgotten.urls.join(', ')} has been forgotten. If it starts again, it is a standby again.
Its machine still has the keys and the database's password. To delete them, run there: sudo drover-coordinator install --uninstall --purge
`
  printResult(io, forgotten, sanitizeText(text))
}
