import { HOST_COPY_FILES_PATH } from '@drover/protocol'
import { archiveFileOf } from './stored-copies.ts'
import { blocked, type StepModule } from '../shared/step.ts'
import { sendTicketRequest } from './ticket-requests.ts'

/** Uploads a backup that this host stores, unchanged. The coordinator checks it against its manifest. */
export const archiveReadStep: StepModule<'archive.read'> = {
  check: async (host, { params: { path, bytes } }) =>
    (await host.files.stat(archiveFileOf(path)))?.bytes === bytes
      ? { is: 'needed', message: 'the coordinator asks for it' }
      : blocked('copy.damaged', `${archiveFileOf(path)} is missing or has the wrong size`),
  apply: async (host, context) => {
    const { path, sha256 } = context.params
    await sendTicketRequest(context, { path: `${HOST_COPY_FILES_PATH}/${sha256}` }, (target) =>
      host.net.send({ ...target, from: archiveFileOf(path) }),
    )
    return null
  },
  verify: () => Promise.resolve({}),
  undo: 'nothing-to-undo',
}
