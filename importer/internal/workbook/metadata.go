package workbook

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
)

// A workbookPart lists the sheets. Elements match in any namespace, because strict workbooks have their own.
type workbookPart struct {
	XMLName    xml.Name `xml:"workbook"`
	Properties struct {
		Date1904 bool `xml:"date1904,attr"`
	} `xml:"workbookPr"`
	Sheets []struct {
		Name     string `xml:"name,attr"`
		ID       string `xml:"http://schemas.openxmlformats.org/officeDocument/2006/relationships id,attr"`
		StrictID string `xml:"http://purl.oclc.org/ooxml/officeDocument/relationships id,attr"`
	} `xml:"sheets>sheet"`
	Calculation struct {
		OnLoad bool `xml:"fullCalcOnLoad,attr"`
	} `xml:"calcPr"`
}

// A stylesPart has the number format of each style that a cell can name.
type stylesPart struct {
	XMLName xml.Name `xml:"styleSheet"`
	Formats []struct {
		ID   int    `xml:"numFmtId,attr"`
		Code string `xml:"formatCode,attr"`
	} `xml:"numFmts>numFmt"`
	Styles []struct {
		Format *int `xml:"numFmtId,attr"`
	} `xml:"cellXfs>xf"`
}

func (b *Book) readMetadata(main string, related []relation) error {
	content, err := b.readPart(main)
	if err != nil {
		return err
	}
	var book workbookPart
	if err := unmarshal(content, &book); err != nil {
		return fmt.Errorf("not a workbook, or a damaged one: %.100s: %w", main, err)
	}
	b.date1904 = book.Properties.Date1904
	b.uncomputed = book.Calculation.OnLoad
	byID := map[string]relation{}
	for _, r := range related {
		byID[r.ID] = r
	}
	for _, sheet := range book.Sheets {
		id := cmp.Or(sheet.ID, sheet.StrictID)
		r, found := byID[id]
		if !found && id != "" { // a module of macros has no ID
			return damaged(main, fmt.Errorf("the sheet %.40q has no part", sheet.Name))
		}
		b.tabs = append(b.tabs, tab{name: sheet.Name, part: targetOf([]relation{r}, "worksheet")})
	}
	if part := targetOf(related, "styles"); part != "" {
		return b.readStyles(part)
	}
	return nil
}

func (b *Book) readStyles(name string) error {
	content, err := b.readPart(name)
	if err != nil {
		return err
	}
	var part stylesPart
	err = unmarshal(content, &part)
	if err != nil && !errors.Is(err, errNoElement) { // cells with the default style need no list
		return damaged(name, err)
	}
	b.styles = stylesOf(part)
	return nil
}
