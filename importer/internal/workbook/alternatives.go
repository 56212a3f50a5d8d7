package workbook

import "encoding/xml"

// oneAlternative passes on the tokens of a part with each mc:AlternateContent replaced by the content of its
// mc:Fallback. ECMA-376, part 3, asks that of a reader that knows none of the extensions that the choices require.
type oneAlternative struct{ decoder *xml.Decoder }

func isCompatibility(name xml.Name) bool {
	return name.Space == "http://schemas.openxmlformats.org/markup-compatibility/2006"
}

// Token implements xml.TokenReader.
func (a oneAlternative) Token() (xml.Token, error) {
	for {
		token, err := a.decoder.Token()
		start, starts := token.(xml.StartElement)
		end, ends := token.(xml.EndElement)
		switch {
		case starts && isCompatibility(start.Name) && start.Name.Local == "Choice":
			if err := a.decoder.Skip(); err != nil {
				return nil, err
			}
		case starts && isCompatibility(start.Name), ends && isCompatibility(end.Name):
		default:
			return token, err
		}
	}
}
