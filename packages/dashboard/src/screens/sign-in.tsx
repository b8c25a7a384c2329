import { Sentence } from '../parts/answer.tsx'
import { Command } from '../parts/command.tsx'
import { capital } from '../words.ts'

/** Explains how to sign in with `drover open`. */
export const SignIn = ({ fault }: { readonly fault: string }) => (
  <Sentence
    mark={fault === '' ? null : 'lost'}
    sentence={fault === '' ? 'Sign in from a terminal.' : `${capital(fault)}. Run drover open again.`}
  >
    <Command text="drover open" />
    <p>
      It prints a link that works once, within a minute, and the fingerprint of the coordinator's certificate.
      Compare that with the fingerprint your browser shows for this page, and open the link only if they
      match.
    </p>
    <p class="soft">
      No drover command here? Run it on a machine that has one, or as root on the coordinator's machine.
    </p>
  </Sentence>
)
