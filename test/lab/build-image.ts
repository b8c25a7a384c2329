// Builds the lab's root image ahead of the lab tests, which would otherwise all wait for it.
import { missingLabRequirements } from './requirements.ts'
import { ensureRootImage } from './root-image.ts'

if (missingLabRequirements().length === 0) await ensureRootImage({}, console.log)
