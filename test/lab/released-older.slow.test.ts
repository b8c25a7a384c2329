import { testReleasedPrograms } from './install/released-programs.ts'

testReleasedPrograms('0d90f54', '3312bca9', 'f833f116', 'a8c18f6a', 'a269406f', 'f9347dec')
